import { once } from 'node:events'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { startServer } from '#cli/public-api/node'
import { register } from '#test/support/fixtures/webhooks'

it.each(['//validate', '/a/.././validate/'])('calls /validate for a webhook with the path %s', async (path) => {
  const { cluster, url, tls, close } = await startServer({ apiOnly: true })
  onTestFinished(close)
  register(cluster, 'Validating', { guard: { clientConfig: { url: `https://127.0.0.1:1${path}` } } })
  const options = { ...tls, method: 'POST', headers: { 'content-type': 'application/json' } }
  const create = request(`${url}/api/v1/namespaces/default/configmaps`, options).end('{"metadata":{"name":"a"}}')
  const [response] = await once(create, 'response')
  expect(await text(response)).toContain('https://127.0.0.1:1/validate?timeout=10s')
})
