/**
 * Posts a review, such as an AdmissionReview, from the simulated API server to a real webhook server over HTTPS. Node's
 * errors are reworded as client-go's, such as `dial tcp 127.0.0.1:9443: connect: connection refused`. Redirects are not
 * followed.
 */

import type { IncomingMessage } from 'node:http'
import { type Agent, request } from 'node:https'
import { isIP, isIPv6 } from 'node:net'
import { parseExactJson, stringifyExactJson } from '#base/encoding/int64'
import { findJsonDepthError, findJsonSyntaxError } from '#machines/control-plane/kube-apiserver/http/json-error'
import {
  formatStatusError,
  INVALID_CA_BUNDLE_ERROR,
  type WebhookHttpRequest,
  type WebhookHttpResponse,
} from '#protocol/webhook'
import { findRefusalReason } from './allowed-hosts.ts'

type WebhookOutcome = Omit<WebhookHttpResponse, 'type'>

const MAX_RESPONSE_BYTES = 256 * 1_024 * 1_024
const HEADERS = {
  'content-type': 'application/json',
  accept: 'application/json, */*',
  'user-agent': 'kube-apiserver-admission',
}

/** @param allowedHosts Host names and IP addresses that may be called, in addition to loopback addresses. */
export async function callWebhook(
  request: WebhookHttpRequest,
  agent: Agent,
  allowedHosts: readonly string[],
): Promise<WebhookHttpResponse> {
  const reason = findRefusalReason(request.url, allowedHosts)
  if (reason !== undefined) return { type: 'webhook.response', error: `Post "${request.url}": ${reason}` }
  return { type: 'webhook.response', ...(await postToWebhook(request, agent)) }
}

/** Sends the request. A failure is returned in `error`, never thrown. */
async function postToWebhook(
  { url, caBundle, timeoutMs, body }: WebhookHttpRequest,
  agent: Agent,
): Promise<WebhookOutcome> {
  const signal = AbortSignal.timeout(timeoutMs)
  const trust = caBundle ? { ca: Buffer.from(caBundle, 'base64').toString(), allowPartialTrustChain: true } : {}
  if (trust.ca?.includes('-----BEGIN CERTIFICATE-----') === false) return { error: INVALID_CA_BUNDLE_ERROR }
  const send = () =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = request(url, { method: 'POST', headers: HEADERS, agent, signal, ...trust }, resolve)
      // A reset of a reused connection is retried, because the server may have closed it while it was idle.
      outgoing.on('error', (error: ConnectionError) =>
        outgoing.reusedSocket && error.code === 'ECONNRESET' ? resolve(send()) : reject(error),
      )
      outgoing.end(stringifyExactJson(body))
    })
  try {
    const response = await send()
    return decodeResponse(response, await readBody(response))
  } catch (error) {
    return {
      error: `Post "${url}": ${signal.aborted ? 'context deadline exceeded' : formatConnectionError(error as ConnectionError)}`,
    }
  }
}

async function readBody(response: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response) {
    size += chunk.length
    if (size > MAX_RESPONSE_BYTES) throw new Error(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

/** Upstream parses the body as YAML, in which plain text is a string. */
const PLAIN_TEXT_ERROR = String.raw`json: cannot unmarshal string into Go value of type struct { APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"" }`

function decodeResponse({ statusCode: code = 0, headers }: IncomingMessage, text: string): WebhookOutcome {
  const contentType = headers['content-type']
  if (code > 206) return { error: formatStatusError(code, text, contentType) }
  if (text === '')
    return {
      error: `0-length response with status code: ${code} and content type: ${contentType ?? 'application/json'}`,
    }
  const error = /^\s*[{[]/.test(text) ? (findJsonDepthError(text) ?? findJsonSyntaxError(text)) : PLAIN_TEXT_ERROR
  return error === undefined
    ? { body: parseExactJson(text) }
    : { error: `couldn't get version/kind; json parse error: ${error}` }
}

interface ConnectionError extends NodeJS.ErrnoException {
  readonly address?: string
  readonly port?: number
  readonly host?: string
  readonly hostname?: string
  readonly cert?: { readonly subjectaltname?: string }
  /** One error per address of the host. */
  readonly errors?: readonly ConnectionError[]
}

const X509_ERROR = 'tls: failed to verify certificate: x509:'

function formatConnectionError(error: ConnectionError): string {
  const { code = '', address = '', port, hostname, message } = error.errors?.[0] ?? error
  if (code === 'ECONNREFUSED')
    return `dial tcp ${isIPv6(address) ? `[${address}]` : address}:${port}: connect: connection refused`
  if (code === 'ECONNRESET') return 'EOF'
  if (code === 'ENOTFOUND') return `dial tcp: lookup ${hostname}: no such host`
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return `${X509_ERROR} ${formatHostMismatch(error)}`
  if (/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)|SIGNATURE/.test(code))
    return `${X509_ERROR} certificate signed by unknown authority`
  if (/CERT_(HAS_EXPIRED|NOT_YET_VALID)/.test(code)) return `${X509_ERROR} certificate has expired or is not yet valid`
  return /wrong version number|packet length too long/.test(message)
    ? 'http: server gave HTTP response to HTTPS client'
    : message
}

function formatHostMismatch({ host = '', cert }: ConnectionError): string {
  const names = cert?.subjectaltname?.match(isIP(host) ? /(?<=IP Address:)[^,]+/g : /(?<=DNS:)[^,]+/g)
  if (names) return `certificate is valid for ${names.join(', ')}, not ${host}`
  return isIP(host)
    ? `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
    : `certificate is not valid for any names, but wanted to match ${host}`
}
