/** The manifest check and the controllers of routes: it accepts a vendor's recipe, and suggests a pause that suffices. */
import { expect, test } from 'vitest'
import { checkManifests } from '#runtime/public-api/testing'
import { createManifests, type Rollout } from '#test/support/rollout'
import { soakRows } from '#test/support/soak'

function check(rollout: Rollout) {
  const manifests = createManifests({ replicas: 2, ...rollout })
  return checkManifests(manifests as never, { experiments: ['rollout'] })
}

test.each<Rollout>([
  { className: 'alb', pauseSeconds: 10, hasGate: true },
  // This is the patch that a test below verifies.
  ...soakRows({ className: 'gce', pauseSeconds: 120, graceSeconds: 210 }),
  { className: 'azure-application-gateway', pauseSeconds: 90, graceSeconds: 120 },
])("the vendor's recipe for $className has no finding", (rollout) => {
  expect(check(rollout)).toMatchObject({ ok: true, findings: [] })
})

test.each([
  ['gce', []],
  ['nginx', ['api-warning']],
])('the class %s, if only the deprecated annotation names it, has the findings %j', (name, causes) => {
  const manifests = createManifests({ replicas: 2, annotations: { 'kubernetes.io/ingress.class': name } })
  const { findings } = checkManifests(manifests as never, { experiments: ['deploy'], verify: false, lookAhead: 0 })
  expect(findings.map(({ cause }) => cause)).toEqual(causes)
})

test.each<[string, Rollout, number, number | undefined, RegExp]>([
  [
    'an ALB',
    { className: 'alb' },
    10,
    40,
    /8s \(an assumed delay\)\. AWS advises a readiness gate.*inject: enabled on Namespace default/,
  ],
  ['GKE', { className: 'gce' }, 120, 210, /Google advises/],
  ...soakRows<[string, Rollout, number, number | undefined, RegExp]>(
    ['ingress-nginx', { className: 'nginx' }, 5, undefined, /leaves the Service/],
    ["an ALB's instance targets", { className: 'alb', serviceType: 'NodePort' }, 5, undefined, /leaves the Service/],
  ),
])('the suggested pause suits %s', (_, rollout, seconds, graceSeconds, fix) => {
  const { findings } = check(rollout)
  const containers = [{ name: 'main', lifecycle: { preStop: { sleep: { seconds } } } }]
  const spec = { containers, ...(graceSeconds && { terminationGracePeriodSeconds: graceSeconds }) }
  expect(findings).toMatchObject([
    {
      cause: 'dropped-requests',
      verified: true,
      fix: expect.stringMatching(fix),
      patch: { patch: { spec: { template: { spec } } } },
    },
  ])
})

test('a pause that is too short only for the route is a warning, with a patch that works', () => {
  expect(check({ className: 'alb', pauseSeconds: 5 }).findings).toMatchObject([
    {
      cause: 'dropped-requests',
      severity: 'warning',
      message: expect.stringContaining('requests through Ingress/default/orders failed'),
      assumption: expect.stringContaining('Your controller'),
      verified: true,
    },
  ])
})
