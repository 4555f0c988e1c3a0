import { createServer } from 'node:net'
import pg from 'pg'

function encode(type, content) {
  const message = Buffer.from(`${type}\0\0\0\0${content}`, 'latin1')
  message.writeInt32BE(message.length - 1, 1)
  return message
}
const ready = encode('Z', 'I')
const column = encode('T', '\0\x01count\0\0\0\0\0\0\0\0\0\0\x17\0\x04\0\0\0\0\0\0')
const replies = {
  '\0': [encode('R', '\0\0\0\x05salt')],
  p: [encode('R', '\0\0\0\0'), ready],
  Q: [column, encode('D', '\0\x01\0\0\0\x0242'), encode('C', 'SELECT 1\0'), ready],
}
const server = createServer((socket) => {
  socket.on('data', (bytes) => {
    const text = bytes.toString('latin1')
    if (text[0] === 'p') console.log(text.slice(5, -1))
    if (text.includes('crash')) socket.destroy()
    else if (text[0] in replies) socket.write(Buffer.concat(replies[text[0]]))
  })
})
server.listen(0, async () => {
  const pool = new pg.Pool({ host: '127.0.0.1', port: server.address().port, user: 'shop', password: 'secret' })
  console.log((await pool.query('select count(*) from orders')).rows, pool.idleCount)
  await pool.query('crash').catch((error) => console.log(error.message))
  await pool.end()
  server.close()
})
