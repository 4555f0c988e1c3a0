import { expect, test } from 'vitest'
import { buildApiserverObjects } from '#machines/control-plane/kube-apiserver/bootstrap/server-objects'
import type { Lease } from '#protocol/objects'
import { profile } from '#test/support/profile'

const startInfo = { profile, host: 'cp-1', ip: '192.0.2.1', seed: 7, at: 1_767_225_600_000 }
const findObjects = (name: string, overrides: object = {}) =>
  buildApiserverObjects({ ...startInfo, ...overrides }).filter(({ path }) => path.includes(name))

test('the kubernetes Service has the server address as its endpoint', () => {
  expect(findObjects('default/kubernetes')).toMatchObject([
    { object: { kind: 'Service', spec: { clusterIP: '10.96.0.1' } } },
    { object: { kind: 'Endpoints', subsets: [{ addresses: [{ ip: '192.0.2.1' }] }] } },
    { object: { kind: 'EndpointSlice', endpoints: [{ addresses: ['192.0.2.1'] }] } },
  ])
})
test('the identity Lease is named after the host and has a new holder after each restart', () => {
  const [first] = findObjects('apiserver-')
  const [restarted] = findObjects('apiserver-', { seed: 8 })
  const [firstHolder, restartedHolder] = [first, restarted].map(
    (entry) => (entry?.object as Lease | undefined)?.spec?.holderIdentity,
  )
  expect(restarted?.path).toBe(first?.path)
  expect(restartedHolder).toMatch(/^apiserver-/)
  expect(restartedHolder).not.toBe(firstHolder)
  expect(findObjects('apiserver-', { profile, host: 'cp-2' })[0]?.path).not.toBe(first?.path)
  expect(first?.path).toMatch(/^kube-system\/apiserver-[a-z0-9]{26}$/)
})
