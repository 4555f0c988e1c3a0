import { EventEmitter, on } from 'node:events'
import { buildSchema, parse, subscribe } from 'graphql'

const schema = buildSchema('type Query { item: String } type Subscription { ordered: String! }')
const orders = new EventEmitter()
const events = on(orders, 'order', { close: ['end'] })
async function* ordered() {
  for await (const [item] of events) yield { ordered: item }
}
const results = await subscribe({ schema, document: parse('subscription { ordered }'), rootValue: { ordered } })
setTimeout(() => {
  for (const item of ['tea', null]) orders.emit('order', item)
  orders.emit('end')
}, 10)
for await (const result of results) console.log(JSON.stringify(result))
