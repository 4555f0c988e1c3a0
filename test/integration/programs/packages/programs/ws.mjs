import { once } from 'node:events'
import { WebSocket, WebSocketServer } from 'ws'
import { origin, serve } from '../support/http.mjs'

const server = await serve()
new WebSocketServer({ server, perMessageDeflate: true }).on('connection', (peer) =>
  peer.on('message', (data) => peer.send(data)),
)
const client = new WebSocket(origin)
await once(client, 'open')
client.send('tea'.repeat(50_000))
console.log((await once(client, 'message'))[0].length, client.extensions)
client.close(1001, 'leaving')
console.log(String(await once(client, 'close')))
server.close()
