import { scenario } from 'kube-orrery'
import { assign, createMachine } from 'xstate'
import { loadService } from '../setup.ts'

const { options, manifests } = await loadService('counter', 'store')

const counter = createMachine({
  context: { count: 0 },
  on: { add: { actions: assign({ count: ({ context }) => context.count + 1 }) }, read: {} },
})

export default scenario('every addition counts', options, ({ apply, waitForReady, traffic, linearizable, run }) => {
  apply(manifests)
  waitForReady()
  const requests = traffic('http://counter', {
    perSecond: 20,
    operations: [
      { event: { type: 'add' }, method: 'POST', path: '/add' },
      { event: { type: 'read' }, path: '/value' },
    ],
  })
  linearizable(requests, counter, { read: (response, after) => Number(response.body) === after.context.count })
  run('10s')
})
