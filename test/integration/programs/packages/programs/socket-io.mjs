import { Server } from 'socket.io'
import { io } from 'socket.io-client'
import { origin, serve } from '../support/http.mjs'

const server = new Server(await serve())
server.on('connection', (socket) => socket.on('order', (item, acknowledge) => acknowledge({ item })))
const client = io(origin)
await new Promise((resolve) => client.io.engine.once('upgrade', resolve))
console.log(await client.emitWithAck('order', 'tea'), client.io.engine.transport.name)
client.close()
await server.close()
