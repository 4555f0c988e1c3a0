/** Runs the workflow of one order, and keeps its state in a file, so that it continues after a crash. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createActor, fromPromise, setup } from 'xstate'

const STATE_FILE = '/data/order.json'

/** @param getIdempotencyKey Returns the key by which the payment service recognizes a repeated charge. */
export function startService(getIdempotencyKey) {
  const charge = fromPromise(async ({ input: order }) => {
    const headers = { 'idempotency-key': getIdempotencyKey(order) }
    const response = await fetch('http://payments/charges', { method: 'POST', headers })
    if (!response.ok) throw new Error(`the payment service responded with ${response.status}`)
  })
  const machine = setup({ actors: { charge } }).createMachine({
    id: 'order',
    context: { id: 'order-1' },
    initial: 'open',
    states: {
      open: { on: { submit: 'charging' } },
      charging: { invoke: { src: 'charge', input: ({ context }) => context, onDone: 'paid', onError: 'declined' } },
      paid: {},
      declined: {},
    },
  })

  // XState starts the invoked actors of a restored state again.
  const snapshot = existsSync(STATE_FILE) ? JSON.parse(readFileSync(STATE_FILE, 'utf8')) : undefined
  const order = createActor(machine, { snapshot })
  order.subscribe(() => writeFileSync(STATE_FILE, JSON.stringify(order.getPersistedSnapshot())))
  order.start()

  createServer((request, response) => {
    if (request.method === 'POST') order.send({ type: 'submit' })
    response.end(order.getSnapshot().value)
  }).listen(8080)
}
