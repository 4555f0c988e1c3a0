import { scenario } from 'kube-orrery'
import { loadService, postItems } from '../setup.ts'

const { options, manifests } = await loadService('denylist', 'feed')

export default scenario('revocations arrive', options, (context) => {
  const { apply, waitForReady, eventually, sometimes } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://feed')
  sometimes('a request is accepted', () => accepted.length > 0)
  eventually('every revoked token is denied', (c) => {
    const { body = '' } = c.request('http://denylist')
    return accepted.every((token) => body.includes(JSON.stringify(token)))
  })
})
