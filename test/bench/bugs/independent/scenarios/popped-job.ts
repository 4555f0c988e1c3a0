import { scenario } from 'kube-orrery'
import { loadService, postItems, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('exporter', 'redis', 'store')

export default scenario('accepted jobs are done', options, (context) => {
  const { apply, waitForReady, eventually, assert, sometimes } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://exporter')
  sometimes('a request is accepted', () => accepted.length > 0)
  eventually('the queue drains', (c) => c.request('http://exporter').body === 'idle')
  for (const job of accepted)
    assert.equal(requestWithRetries(context, `http://store/${job}`), job, 'an accepted job is done')
})
