// What the services share.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

/** Serves the `{ status, headers, body }` that `handle` returns, or 503 if it throws. */
export function serve(handle) {
  createServer(async (request, response) => {
    try {
      const { status = 200, headers, body } = await handle(request, await text(request))
      response.writeHead(status, headers).end(body)
    } catch (error) {
      console.error(error.message)
      response.writeHead(503).end()
    }
  }).listen(80)
}

/** Sends a request. It throws after two seconds, and if the server reports an error of its own. */
export async function call(method, url, body, headers) {
  const response = await fetch(url, { method, body, headers, signal: AbortSignal.timeout(2_000) })
  if (response.status >= 500) throw new Error(`${method} ${url}: ${response.status}`)
  return { ok: response.ok, etag: response.headers.get('etag'), body: await response.text() }
}

export async function repeat(intervalMs, task) {
  for (;;) {
    await task().catch((error) => console.error(error.message))
    await sleep(intervalMs)
  }
}
