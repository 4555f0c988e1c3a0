import { scenario } from 'kube-orrery'
import { loadService, postItems, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('checkout', 'payments')

export default scenario('an order is charged once', options, (context) => {
  const { apply, waitForReady, assert } = context
  apply(manifests)
  waitForReady()
  const orders = postItems(context, 'http://checkout')
  const charged: string[] = JSON.parse(requestWithRetries(context, 'http://payments'))
  assert.equal(charged.length, new Set(charged).size, 'no order is charged twice')
  for (const order of orders) assert(charged.includes(order), 'an accepted order is charged')
})
