/** Servers that speak just enough of a protocol to print what a client sends, and to give it fixed answers. */
import { createServer } from 'node:net'
import { listen } from './http.mjs'

/** Calls `answer` for each whole message, whose length `measure` reads from its first five bytes. */
export function readMessages(socket, measure, answer) {
  let pending = Buffer.alloc(0)
  socket.on('data', (data) => {
    pending = Buffer.concat([pending, data])
    while (pending.length >= 5 && pending.length >= measure(pending)) {
      const message = pending.subarray(0, measure(pending))
      pending = pending.subarray(message.length)
      answer(message)
    }
  })
}

function encodeInteger(value, size) {
  const bytes = Buffer.alloc(size)
  bytes.writeIntBE(value, 0, size)
  return bytes
}

function encodeMessage(type, ...parts) {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([Buffer.from(type), encodeInteger(body.length + 4, 4), body])
}

function encodeResult(sql) {
  if (!/^(select|show)|returning/i.test(sql)) return [encodeMessage('C', 'OK\0')]
  const row = /version/i.test(sql)
    ? { version: 'PostgreSQL 16.4 on x86_64', server_version: '16.4' }
    : { id: '1', item: 'tea' }
  const count = encodeInteger(Object.keys(row).length, 2)
  return [
    encodeMessage('T', count, ...Object.keys(row).flatMap((name) => [`${name}\0`, Buffer.alloc(18)])),
    encodeMessage('D', count, ...Object.values(row).flatMap((value) => [encodeInteger(value.length, 4), value])),
    encodeMessage('C', 'SELECT 1\0'),
  ]
}

export function servePostgres() {
  const ready = encodeMessage('Z', 'I')
  // Only the startup message has no type before its length.
  const measure = (bytes) => (bytes[0] === 0 ? bytes.readInt32BE(0) : bytes.readInt32BE(1) + 1)
  return listen(
    createServer((socket) => {
      const send = (...messages) => socket.write(Buffer.concat(messages))
      readMessages(socket, measure, (message) => {
        const type = message.toString('latin1', 0, 1)
        if (type === '\0') send(encodeMessage('R', encodeInteger(5, 4), 'salt'))
        if (type === 'p') send(encodeMessage('R', encodeInteger(0, 4)), ready)
        if (type === 'Q' || type === 'P') {
          const sql = message.toString('utf8', 5).split('\0')[type === 'P' ? 1 : 0]
          console.log('sql:', sql.slice(0, 200))
          send(...encodeResult(sql))
        }
        if (type === 'Q' || type === 'S') send(ready)
      })
    }),
  )
}

/** The first `INCR` loses its connection. */
export function serveRedis() {
  const replies = { GET: '$3\r\ntea', INFO: '$9\r\nloading:0', INCR: ':1', HELLO: '%1\r\n+proto\r\n:3' }
  let increments = 0
  return listen(
    createServer((socket) => {
      socket.on('data', (data) => {
        const names = [...String(data).matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)].map(([, word]) => word.toUpperCase())
        const isLost = names.includes('INCR') && increments++ === 0
        // Redis answers a pipeline in one write. TCP may or may not join separate writes.
        if (!isLost) socket.write(names.map((name) => `${replies[name] ?? '+OK'}\r\n`).join(''))
        if (isLost || names.includes('QUIT')) socket.end()
      })
    }),
  )
}
