/** Reads the data that an HTML report carries. */
import { gunzipSync } from 'node:zlib'
import type { TraceChunk } from '#runtime/inspection/trace/trace'

export function readPagePayload(page: string): string {
  const [, payload = ''] = /<script id="payload"[^>]*>([^<]*)/.exec(page) ?? []
  return gunzipSync(Buffer.from(payload, 'base64')).toString()
}

export const readPageTrace = (page: string): TraceChunk => JSON.parse(readPagePayload(page).split('\n', 1).join())

export const listTracedObjects = ({ revisions }: TraceChunk): readonly string[] => revisions.map(({ key }) => key)
