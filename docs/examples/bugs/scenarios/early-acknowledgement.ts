import { scenario } from 'kube-orrery'
import { loadService, postItems, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('notes')

export default scenario('notes are durable', options, (context) => {
  const { apply, waitForReady, assert } = context
  apply(manifests)
  waitForReady()
  const accepted = postItems(context, 'http://notes')
  const kept: string[] = JSON.parse(requestWithRetries(context, 'http://notes'))
  for (const note of accepted) assert(kept.includes(note), 'an accepted note is kept')
})
