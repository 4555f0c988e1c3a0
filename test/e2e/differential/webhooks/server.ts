/** A webhook server on the loopback interface, and a minimal API client. */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type RequestOptions, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { json, text } from 'node:stream/consumers'
import type { KubeConfig } from '@kubernetes/client-node'
import type { AdmissionRequest } from '#protocol/webhook'
import type { Gear } from '#test/support/fixtures/webhooks'
import { generateClusterCertificates } from '../../../../cli/serve/certificates.ts'

type ReviewRequest = AdmissionRequest & { readonly objects: readonly Gear[]; readonly desiredAPIVersion: string }
/** Returns the review's `response`, or undefined if it handles the HTTP response itself. */
export type Handler = (review: ReviewRequest, response: ServerResponse) => object | undefined

export const toBase64 = (value: string) => Buffer.from(value).toString('base64')

export async function startWebhookServer() {
  const { authority, server: tls } = await generateClusterCertificates({ commonName: 'unused' })
  const handlers = new Map<string, Handler>()
  const answer = async (incoming: IncomingMessage, outgoing: ServerResponse) => {
    const { request: review, ...type } = (await json(incoming)) as { request: ReviewRequest }
    outgoing.setHeader('content-type', 'application/json')
    const response = await Promise.resolve(handlers.get(incoming.url?.split(/[/?]/)[1] ?? '')?.(review, outgoing))
    if (response !== undefined) outgoing.end(JSON.stringify({ ...type, response: { uid: review.uid, ...response } }))
  }
  const server = createServer(
    { cert: tls.certificate, key: tls.key },
    (incoming, outgoing) => void answer(incoming, outgoing),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return {
    port,
    /** Returns the `clientConfig`. */
    serve(path: string, handler: Handler) {
      handlers.set(path, handler)
      return { url: `https://127.0.0.1:${port}/${path}`, caBundle: toBase64(authority) }
    },
    close: () => server.close().closeAllConnections(),
  }
}

export const createApiClient = (config: KubeConfig) => async (method: string, path: string, body?: object) => {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const options: RequestOptions = { method, headers: { 'content-type': type, 'user-agent': 'test' } }
  await config.applyToHTTPSOptions(options)
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`${config.getCurrentCluster()?.server}${path}`, options, resolve)
      .on('error', reject)
      .end(JSON.stringify(body))
  })
  return {
    code: response.statusCode,
    warning: response.headers.warning,
    body: JSON.parse(await text(response)) as unknown,
  }
}
export type ApiClient = ReturnType<typeof createApiClient>
