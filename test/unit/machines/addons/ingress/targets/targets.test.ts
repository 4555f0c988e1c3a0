import { expect, test } from 'vitest'
import { HTTP_ROUTES, REFERENCE_GRANTS } from '#machines/addons/ingress/gateways/gateway-api'
import { listBackends, listTargets, syncTargets } from '#machines/addons/ingress/targets/targets'
import { createProxy, store } from '../fixtures.ts'

test('Services of the same name in two namespaces each have their own targets', () => {
  const backendRefs = ['app', 'other'].map((namespace) => ({ name: 'a', namespace, port: 80 }))
  const grant = {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'app' }],
    to: [{ group: '', kind: 'Service' }],
  }
  const proxy = createProxy([
    store(HTTP_ROUTES, 'app/web', {
      kind: 'HTTPRoute',
      spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs }] },
    }),
    store(REFERENCE_GRANTS, 'other/web', { spec: grant }),
  ])
  const synced = { ...proxy, ...syncTargets({ ...proxy, lastTargetId: 0 })[0] }
  const ips = listBackends(proxy.caches).map((backend) =>
    listTargets(synced, backend).map(({ endpoint }) => endpoint.ip),
  )
  expect(ips).toEqual([['app/a'], ['other/a']])
})
