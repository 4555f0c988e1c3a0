import { createServer } from 'node:net'
import mongoose from 'mongoose'
import { readMessages } from '../support/databases.mjs'
import { host, listen, port } from '../support/http.mjs'

const { BSON } = mongoose.mongo
const OP_MSG = 2013
const OP_REPLY = 1
const stored = []

function answer(message) {
  // Only the handshake has the legacy format.
  const isLegacy = message.readInt32LE(12) !== OP_MSG
  const command = isLegacy ? {} : BSON.deserialize(message.subarray(21))
  stored.push(...(command.documents ?? []))
  const cursor = { id: BSON.Long.ZERO, ns: 'shop.orders', firstBatch: stored }
  const body = BSON.serialize({ ok: 1, n: 1, ismaster: true, minWireVersion: 0, maxWireVersion: 21, cursor })
  const header = Buffer.alloc(isLegacy ? 36 : 21)
  header.writeInt32LE(header.length + body.length, 0)
  header.writeInt32LE(message.readInt32LE(4), 8)
  header.writeInt32LE(isLegacy ? OP_REPLY : OP_MSG, 12)
  if (isLegacy) header.writeInt32LE(1, 32)
  return Buffer.concat([header, body])
}

const measure = (bytes) => bytes.readInt32LE(0)
const server = await listen(
  createServer((socket) => readMessages(socket, measure, (message) => socket.write(answer(message)))),
)
await mongoose.connect(`mongodb://${host}:${port}/shop`)
const Order = mongoose.model(
  'Order',
  new mongoose.Schema({ item: { type: String, required: true } }, { timestamps: true }),
)
await Order.init()
const { id } = await Order.create({ item: 'tea' })
for await (const order of Order.find()) console.log(order.item, order.id === id, order.createdAt instanceof Date)
await Order.create({}).catch(({ message }) => console.log(message))
await mongoose.disconnect()
server.close()
