// Serves a copy of the price, which it refreshes in the background.
import { repeat, serve } from './http.mjs'

let price = ''

serve(() => ({ body: price }))

repeat(5_000, async () => {
  // The bug: one request without an answer holds up all later refreshes.
  const signal = process.env.REPAIRED ? AbortSignal.timeout(2_000) : undefined
  const response = await fetch('http://store/price', { signal })
  const body = await response.text()
  if (!response.ok) throw new Error(`the store responded with ${response.status}`)
  price = body
})
