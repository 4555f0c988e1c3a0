/** The access logs of the stock images: the Common Log Format, to which nginx adds three headers. */
import { encodeUtf8 } from '#base/encoding/base64'
import { formatRfc3339 } from '#base/time/time'
import type { HttpRequestMessage } from '#protocol/packet'
import type { FileServer, WebRequest, WebResponse } from './static-files.ts'

export interface LoggedRequest extends WebRequest {
  readonly clientIp?: string | undefined
  readonly isWebhookCall?: boolean
  readonly headers?: HttpRequestMessage['headers']
}

const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')
const NGINX_HEADERS = ['referer', 'user-agent', 'x-forwarded-for']

/** An unknown value is logged as `-`. */
export function formatAccessLine(
  { kind }: FileServer,
  { clientIp = '-', method, target, headers }: LoggedRequest,
  { status, body }: WebResponse,
  atMs: number,
): string {
  const [year, month, day, time] = formatRfc3339(atMs).split(/[-TZ]/)
  const date = `${day}/${MONTHS[Number(month) - 1]}/${year}:${time} +0000`
  const bytes = body === undefined ? '-' : encodeUtf8(body).length
  const start = `${clientIp} - - [${date}] "${method} ${target} HTTP/1.1" ${status}`
  if (kind !== 'nginx') return `${start} ${bytes || '-'}\n`
  // nginx rejects a malformed path before it reads the headers.
  const known = status === 400 ? undefined : headers
  return `${start} ${bytes} ${NGINX_HEADERS.map((name) => `"${known?.[name] ?? '-'}"`).join(' ')}\n`
}
