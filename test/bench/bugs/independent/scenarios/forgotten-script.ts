import { scenario } from 'kube-orrery'
import { loadService, postItems } from '../setup.ts'

const { options, manifests } = await loadService('meter', 'redis')
// This Redis is a part of the application, and keeps its data on a volume.
for (const image of options.images) image.standIn = false

export default scenario('metering goes on', options, (context) => {
  const { apply, waitForReady, eventually, sometimes } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://meter')
  sometimes('a request is accepted', () => accepted.length > 0)
  eventually('the service answers', (c) => c.request('http://meter').status === 200)
})
