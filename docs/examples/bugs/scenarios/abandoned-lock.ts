import { scenario } from 'kube-orrery'
import { loadService, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('publisher', 'store')

export default scenario('publishing goes on', options, (context) => {
  const { apply, waitForReady, run, eventually } = context
  apply(manifests)
  waitForReady()
  run('1m')
  requestWithRetries(context, 'http://store/draft', { method: 'PUT', body: 'news' })
  eventually('the draft is published', (c) => c.request('http://store/page').body === 'news', { within: '3m' })
})
