import { DataSource, EntitySchema } from 'typeorm'
import { servePostgres } from '../support/databases.mjs'
import { host, port } from '../support/http.mjs'

const server = await servePostgres()
const Order = new EntitySchema({
  name: 'Order',
  columns: { id: { type: Number, primary: true, generated: true }, item: { type: String } },
})
const source = new DataSource({
  type: 'postgres',
  host,
  port,
  username: 'shop',
  password: 'secret',
  entities: [Order],
  migrations: ['support/*.migration.js'],
})
await source.initialize()
console.log(await source.getRepository(Order).save({ item: 'tea' }))
await source.destroy()
server.close()
