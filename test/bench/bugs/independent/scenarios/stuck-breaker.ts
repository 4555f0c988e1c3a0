import { scenario } from 'kube-orrery'
import { loadService, postItems } from '../setup.ts'

const { options, manifests } = await loadService('gateway', 'store')

export default scenario('the catalog stays available', options, (context) => {
  const { apply, waitForReady, eventually, sometimes } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://gateway')
  sometimes('a request is accepted', () => accepted.length > 0)
  eventually('the service answers', (c) => c.request('http://gateway').status === 200)
})
