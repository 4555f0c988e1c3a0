import { test } from 'vitest'
import { nodeRouteControllerMachine } from '#machines/cloud/cloud-controller-manager/route/controller'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { CLOUD_ERROR, cloudResult, expectStep, LOST } from '../../helpers.ts'
import { changed, failCloudCall, INPUT, makeObject, OK } from '../fixtures.ts'

test('the route controller reports whether it could create a route', () => {
  const nodes = changed('nodes', makeObject({ podCIDRs: ['10.244.1.0/24'] }))
  const listing = startMachine(nodeRouteControllerMachine, INPUT).on(nodes).on(nodes)
  const creating = listing.on(cloudResult([]))
  const channel = creating.effectsOfType('call')[0]?.channel ?? ''
  for (const event of [CLOUD_ERROR, LOST])
    expectStep(creating.on(event, { channel }), 'updatingConditions', /FailedToCreateRoute.*NoRouteCreated/)
  const patching = expectStep(creating.on(cloudResult(), { channel }), 'updatingConditions', /"RouteCreated/)
  const patched = [OK, LOST].map((event) => patching.on(event, { channel: 'a' }))
  for (const next of [...patched, patching.after('request timeout'), ...failCloudCall(listing)])
    expectStep(next.after('rest of the period'), 'listingRoutes')
  expectStep(
    listing.on(cloudResult([{ node: 'old', cidr: '10.244.1.0/24' }])),
    'changingRoutes',
    /DeleteRoute.*CreateRoute/,
  )
})

expectFullCoverage(nodeRouteControllerMachine)
