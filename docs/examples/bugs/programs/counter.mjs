import { call, serve } from './http.mjs'

serve(async ({ method }) => {
  const { body, etag } = await call('GET', 'http://store/count')
  const count = Number(body)
  if (method === 'GET') return { body: String(count) }
  // The bug: another request can write between this one's read and its write.
  const headers = process.env.REPAIRED ? { 'if-match': etag } : {}
  const { ok } = await call('PUT', 'http://store/count', String(count + 1), headers)
  return { status: ok ? 200 : 409 }
})
