// Pays a queue of invoices, one at a time.
import { randomUUID } from 'node:crypto'
import { load, save } from './disk.mjs'
import { call, repeat, serve } from './http.mjs'

const queue = load([])
const session = randomUUID()

serve((_, invoice) => {
  queue.push(invoice)
  save(queue)
  return { status: 202 }
})

repeat(1_000, async () => {
  const [invoice] = queue
  if (invoice === undefined) return
  // The bug: the key protects this process's retries, but the next process pays the invoice again.
  const key = process.env.REPAIRED ? invoice : `${session}/${invoice}`
  await call('POST', 'http://payments', invoice, { 'idempotency-key': key })
  queue.shift()
  save(queue)
})
