import { serve } from './http.mjs'

serve(async (_, name) => {
  const signal = AbortSignal.timeout(2_000)
  const response = await fetch(`http://store/${name}`, { method: 'PUT', body: name, signal })
  // The bug: fetch does not throw when the status is an error.
  if (process.env.REPAIRED && !response.ok) return { status: 502 }
  return { status: 201 }
})
