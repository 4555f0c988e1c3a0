// A stand-in for a durable key-value store with conditional writes. A missing key has an empty value.
import { load, save } from './disk.mjs'
import { serve } from './http.mjs'

const entries = load({})

serve(({ method, url, headers }, body) => {
  const { value = '', version = 0 } = entries[url] ?? {}
  if (method === 'GET') return { headers: { etag: version }, body: value }
  if ('if-match' in headers && Number(headers['if-match']) !== version) return { status: 412 }
  entries[url] = { value: body, version: version + 1 }
  save(entries)
  return { headers: { etag: version + 1 } }
})
