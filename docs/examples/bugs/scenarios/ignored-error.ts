import { scenario } from 'kube-orrery'
import { loadService, postItems, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('uploads', 'store')

export default scenario('uploads reach the store', options, (context) => {
  const { apply, waitForReady, assert } = context
  apply(manifests)
  waitForReady()
  for (const name of postItems(context, 'http://uploads'))
    assert.equal(requestWithRetries(context, `http://store/${name}`), name, 'an accepted upload is stored')
})
