import { expect, test } from 'vitest'
import type { TestRequest } from '#cli/init/requests'
import { chooseTraffic, type SendRequest } from '#cli/init/trial'

const ROUTE: TestRequest = { url: 'first', isRouted: true, isGuess: false }
const GUESSED_ROUTE = { ...ROUTE, isGuess: true }
const NEXT: TestRequest = { url: 'next', isRouted: false, isGuess: false }
const fail = (hop: string, status?: number, fields = {}) => ({ status, failure: { hop, ...fields } })
const UNROUTED = fail('ingress', 404, { unrouted: {} })

test.each<[string, TestRequest, object | undefined, string | undefined]>([
  ['an answer', ROUTE, { status: 200 }, 'first'],
  ['a backend without endpoints', GUESSED_ROUTE, fail('ingress', 503), 'first'],
  ['a route that is not served', ROUTE, UNROUTED, 'first'],
  ['a guessed path that matches no rule', GUESSED_ROUTE, UNROUTED, 'next'],
  ['a redirect', ROUTE, { status: 301 }, 'next'],
  ["the application's 404", ROUTE, fail('container', 404), 'next'],
  ["the application's 500", ROUTE, fail('container', 500), 'first'],
  ['a port that speaks no HTTP', { ...GUESSED_ROUTE, isRouted: false }, fail('container'), 'next'],
  ['a cluster without a controller', ROUTE, undefined, 'next'],
  ['a NetworkPolicy', ROUTE, fail('network-policy', 504, { policies: ['shop/deny'] }), undefined],
])('the request that the tests send after %s', (_, first, result, url) => {
  const send = ((request) => (request === first ? result : { status: 200 })) as SendRequest
  expect(chooseTraffic([first, NEXT], send).request?.url).toBe(url)
})
