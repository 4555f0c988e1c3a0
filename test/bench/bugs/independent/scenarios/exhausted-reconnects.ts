import { scenario } from 'kube-orrery'
import { loadService, postItems } from '../setup.ts'

const { options, manifests } = await loadService('sessions', 'redis')

export default scenario('sessions stay available', options, (context) => {
  const { apply, waitForReady, eventually, sometimes } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://sessions')
  sometimes('a request is accepted', () => accepted.length > 0)
  eventually('the service answers', (c) => c.request('http://sessions').status === 200)
})
