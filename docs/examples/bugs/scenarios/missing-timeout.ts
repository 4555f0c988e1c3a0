import { scenario } from 'kube-orrery'
import { loadService, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('prices', 'store')

export default scenario('prices stay current', options, (context) => {
  const { apply, waitForReady, run, eventually } = context
  apply(manifests)
  waitForReady()
  run('1m')
  requestWithRetries(context, 'http://store/price', { method: 'PUT', body: '12' })
  eventually('the new price is served', (c) => c.request('http://prices').body === '12', { within: '2m' })
})
