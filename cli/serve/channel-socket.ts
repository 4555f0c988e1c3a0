/** Numbered channels over one WebSocket (`wsstream.Conn` in apimachinery/pkg/util/httpstream). */
import type { WebSocket } from 'ws'
import { MAX_RESPONSE_BACKLOG_BYTES } from './transport.ts'

/** The subprotocols that exec, attach and port-forward all accept. */
export const V4_CHANNEL_PROTOCOLS = ['v4.channel.k8s.io', 'v4.base64.channel.k8s.io']

const isBase64 = ({ protocol }: WebSocket): boolean => protocol.includes('base64')
const ASCII_ZERO = 0x30

/** @param message The channel number, followed by the data. */
export function sendChannelMessage(client: WebSocket, message: Uint8Array): void {
  const data = isBase64(client)
    ? String.fromCharCode(ASCII_ZERO + (message[0] ?? 0)) + Buffer.from(message.subarray(1)).toString('base64')
    : message
  enqueueWrite(client, data.length, (done) => client.send(data, done))
}

/** Closes the WebSocket after its queued messages. */
export function closeChannels(client: WebSocket, code: number, reason?: string): void {
  enqueueWrite(client, 0, (done) => {
    client.close(code, reason)
    done()
  })
}

const writeQueues = new WeakMap<WebSocket, { last: Promise<void>; bytes: number }>()
/** A queued write takes about this much memory besides its data. */
const WRITE_OVERHEAD_BYTES = 256

/**
 * Writes one frame at a time, so that each gets its own TLS record, as in Go. The Python client reads one frame whenever
 * its socket is readable, and would never see the others in a record.
 */
function enqueueWrite(client: WebSocket, length: number, write: (done: () => void) => void): void {
  const queue = writeQueues.getOrInsertComputed(client, () => ({ last: Promise.resolve(), bytes: 0 }))
  if (queue.bytes > MAX_RESPONSE_BACKLOG_BYTES) return client.terminate()
  queue.bytes += length + WRITE_OVERHEAD_BYTES
  queue.last = queue.last.then(async () => {
    await new Promise<void>((resolve) => write(resolve))
    queue.bytes -= length + WRITE_OVERHEAD_BYTES
  })
}

export function onChannelMessage(client: WebSocket, listener: (message: Uint8Array) => void): void {
  client.on('message', (bytes: Buffer) => {
    if (!isBase64(client)) return listener(bytes)
    listener(Buffer.concat([Buffer.of((bytes[0] ?? 0) - ASCII_ZERO), Buffer.from(bytes.toString('utf8', 1), 'base64')]))
  })
}
