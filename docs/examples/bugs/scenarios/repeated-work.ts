import { scenario } from 'kube-orrery'
import { loadService, postItems, requestWithRetries } from '../setup.ts'

const { options, manifests } = await loadService('payroll', 'payments')

export default scenario('an invoice is paid at most once', options, (context) => {
  const { apply, waitForReady, assert, sometimes } = context
  apply(manifests)
  waitForReady()
  postItems(context, 'http://payroll')
  const paid: string[] = JSON.parse(requestWithRetries(context, 'http://payments'))
  assert.equal(paid.length, new Set(paid).size, 'no invoice is paid twice')
  sometimes('an invoice is paid', () => paid.length > 0)
})
