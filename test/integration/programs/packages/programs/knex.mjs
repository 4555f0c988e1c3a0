import knex from 'knex'
import { servePostgres } from '../support/databases.mjs'
import { host, port } from '../support/http.mjs'

const server = await servePostgres()
const database = knex({ client: 'pg', connection: { host, port, user: 'shop', password: 'secret' } })
await database.schema.createTable('orders', (table) => table.increments())
console.log(await database.transaction((transaction) => transaction('orders').insert({ item: 'tea' }).returning('*')))
await database.destroy()
server.close()
