/** A model says that a crash never changes an order. The faulty workflow charges twice if it crashes while it charges. */
import { type Cluster, createCluster } from 'kube-orrery'
import { loadManifests, loadProgram } from 'kube-orrery/node'
import { runModel } from 'kube-orrery/testing'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'

// The order has no state while its pod restarts, so a crash leaves each state and reenters it.
const machine = createMachine({
  id: 'checkout',
  initial: 'open',
  states: {
    open: { on: { submit: 'charging', crash: { target: 'open', reenter: true } } },
    charging: { on: { confirm: 'paid', crash: { target: 'charging', reenter: true } } },
    paid: { on: { crash: { target: 'paid', reenter: true } } },
  },
})

const locate = (file: string) => new URL(file, import.meta.url)
const payments = await loadProgram(locate('payments.mjs'))

function crash(cluster: Cluster): void {
  const { restarts } = cluster.pod('orders')
  cluster.faults.inject({ kind: 'crash', pods: 'pod/orders' })
  cluster.runUntil((c) => c.pod('orders').restarts > restarts && c.pod('orders').ready)
}

const isOrder = (state: string) => (cluster: Cluster) => cluster.pod('orders').machine('order')?.matches(state) === true
const expectCharges = (count: number) => (cluster: Cluster) =>
  expect(Number(cluster.request('http://payments/charges').body), 'charges').toBe(count)

const runCheckout = (file: string) =>
  runModel({
    machine,
    async setup() {
      const images = [
        { image: 'shop/orders', program: await loadProgram(locate(file)) },
        { image: 'shop/payments', program: payments, standIn: true },
      ]
      const cluster = createCluster({ nodes: 1, images })
      cluster.apply(await loadManifests(locate('app.yaml')))
      cluster.waitForReady()
      return cluster
    },
    events: {
      submit: (cluster) => cluster.request('http://orders', { method: 'POST' }),
      confirm: (cluster) => cluster.request('http://payments/confirm', { method: 'POST' }),
      crash,
    },
    states: {
      open: isOrder('open'),
      // This state ends by itself: without a confirmation, the order is declined after five minutes.
      charging: { condition: isOrder('charging'), stableFor: '2s' },
      paid: isOrder('paid'),
    },
    assertions: { open: expectCharges(0), charging: expectCharges(1), paid: expectCharges(1) },
    stableFor: '2s',
  })

test('with a random idempotency key, a crash during the charge charges twice', async () => {
  const { failures } = await runCheckout('faulty.mjs')
  expect(failures).toMatchObject([
    { events: [{ type: 'submit' }, { type: 'crash' }], message: expect.stringContaining('expected 2 to be 1') },
  ])
})

test("with the order's ID as the key, every path charges once", async () => {
  expect(await runCheckout('repaired.mjs')).toMatchObject({ status: 'passed', warnings: [] })
})
