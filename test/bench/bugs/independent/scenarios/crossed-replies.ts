import { scenario } from 'kube-orrery'
import { loadService } from '../setup.ts'

const { options, manifests } = await loadService('profiles', 'directory')

export default scenario('profiles are private', options, ({ apply, waitForReady, request, run, assert, sometimes }) => {
  apply(manifests)
  waitForReady()
  let served = 0
  for (let number = 1; number <= 60; number++) {
    const { status, body, failure } = request(`http://profiles/user-${number}`, { timeout: '10s' })
    if (failure === undefined && status === 200) {
      assert.equal(body, `profile of user-${number}`, 'users get their own profile')
      served++
    }
    run('1s')
  }
  sometimes('a profile is served', () => served > 0)
})
