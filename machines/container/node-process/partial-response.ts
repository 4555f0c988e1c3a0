/** The part of a response that arrives before it stalls. */
import type { Bytes, ProgramInput } from '#protocol/program'

const HEAD_END = '\r\n\r\n'
const ANNOUNCES_BODY = /^(content-length: *[1-9]|transfer-encoding:)/im

const takeHalf = (text: string): string => text.slice(0, Math.floor(text.length / 2))
const allowsBody = (status: number): boolean => status >= 200 && status !== 204 && status !== 304

/** The whole head arrives, because many timeouts end with it. Without a body, that would complete the response. */
function truncateHttpBytes(bytes: Bytes): Bytes {
  if (!bytes.includes(HEAD_END)) return takeHalf(bytes)
  const head = bytes.slice(0, bytes.indexOf(HEAD_END) + HEAD_END.length)
  const body = bytes.slice(head.length)
  const hasBody = allowsBody(Number(head.split(' ', 2)[1])) && (body !== '' || ANNOUNCES_BODY.test(head))
  return hasBody ? head + takeHalf(body) : takeHalf(head)
}

/** Returns the first half of the input with which a response begins, or undefined if that is empty. */
export function truncateResponse(input: ProgramInput, isHttp: boolean): ProgramInput | undefined {
  if (input.type === 'http.response' && allowsBody(input.status))
    return { ...input, body: takeHalf(input.body ?? ''), isPartial: true }
  if (input.type !== 'socket.data') return undefined
  const bytes = isHttp ? truncateHttpBytes(input.bytes) : takeHalf(input.bytes)
  return bytes === '' ? undefined : { ...input, bytes }
}
