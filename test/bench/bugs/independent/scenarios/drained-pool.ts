import { scenario } from 'kube-orrery'
import { loadService, postItems } from '../setup.ts'

const { options, manifests } = await loadService('quotes', 'postgres', 'store')

export default scenario('quotes stay available', options, (context) => {
  const { apply, waitForReady, eventually, sometimes } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://quotes')
  sometimes('a request is accepted', () => accepted.length > 0)
  eventually('the service answers', (c) => c.request('http://quotes').status === 200)
})
