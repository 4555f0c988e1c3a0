import { expect, test } from 'vitest'
import { printIngress, printIngressClass, printNetworkPolicy } from '#api/printers/networking-rows'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }
const hosts = (...names: readonly string[]): unknown =>
  printIngress({ metadata, spec: { rules: names.map((host) => ({ host })) } } as never, NOW)[2]

test('an Ingress shows at most three of its hosts', () => {
  expect([hosts(), hosts('a', 'b'), hosts('a', 'b', 'c')]).toEqual(['*', 'a,b', 'a,b,c'])
  expect(hosts('a', 'b', 'c', 'd', 'e')).toBe('a,b,c + 2 more...')
})
test('an IngressClass shows its parameters, and a NetworkPolicy shows its Pod selector', () => {
  const parameters = { apiGroup: 'example.com', kind: 'P', name: 'p' }
  const cells = printIngressClass({ metadata, spec: { controller: 'c', parameters } }, NOW)
  expect(cells).toEqual(['x', 'c', 'P.example.com/p', '60s'])
  expect(printNetworkPolicy({ metadata, spec: { podSelector: {} } }, NOW)).toEqual(['x', '<none>', '60s'])
})
