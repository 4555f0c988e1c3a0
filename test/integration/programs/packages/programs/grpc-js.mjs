import { promisify } from 'node:util'
import grpc from '@grpc/grpc-js'
import { load } from '@grpc/proto-loader'
import { host, port } from '../support/http.mjs'

const { Orders } = grpc.loadPackageDefinition(await load('support/orders.proto'))
const server = new grpc.Server()
server.addService(Orders.service, {
  create({ request }, respond) {
    if (request.item !== 'slow') respond(null, request)
  },
  list(call) {
    for (const item of ['tea', 'milk']) call.write({ item })
    call.end()
  },
})
await promisify(server.bindAsync).call(server, `${host}:${port}`, grpc.ServerCredentials.createInsecure())
const client = new Orders(`${host}:${port}`, grpc.credentials.createInsecure())
const create = promisify(client.create).bind(client)
console.log(await create({ item: 'tea' }), await client.list({}).toArray())
await create({ item: 'slow' }, { deadline: Date.now() + 200 }).catch(({ code }) => console.log(grpc.status[code]))
client.close()
server.tryShutdown(() => console.log('stopped'))
