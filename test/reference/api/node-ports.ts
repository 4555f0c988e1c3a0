/** Writes Services whose ports compete for node ports. Run this file to record what the real API server allocates. */
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Service } from '#protocol/objects'
import { isolateScript, startRealApiServer } from '../../support/real-kubernetes.ts'

const RELEASE = '1.34.3'
export const RECORDING = fileURLToPath(new URL('node-ports.json', import.meta.url))

const FIRST_DYNAMIC_PORT = 30_086
const tcp = (nodePort?: number) => ({ name: 'tcp', protocol: 'TCP', port: 53, nodePort })
const udp = (nodePort?: number, port = 53) => ({ name: 'udp', protocol: 'UDP', port, nodePort })
const ONLY_ON_REQUEST = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false }
const HEALTH_CHECKED = { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }

/** The first spec creates the Service, and a second one replaces it. Earlier Services keep their ports. */
const SPECS: Readonly<Record<string, readonly object[]>> = {
  'same-port': [{ ports: [tcp(), udp()] }, { ports: [tcp(), udp()] }],
  'other-port': [{ ports: [tcp(), udp(undefined, 54)] }],
  'load-balancer': [{ type: 'LoadBalancer', ports: [tcp(), udp()] }],
  'first-requested': [{ ports: [tcp(30_001), udp()] }, { ports: [tcp(30_001), udp()] }],
  'second-requested': [{ ports: [tcp(), udp(30_002)] }],
  'both-requested': [{ ports: [tcp(30_003), udp(30_003)] }],
  'two-requested': [{ ports: [tcp(30_004), udp(30_005)] }],
  'shared-by-other-port': [{ ports: [tcp(30_006), udp(30_006, 54)] }],
  'shared-by-update': [{ ports: [tcp()] }, { ports: [tcp(30_007), udp(30_007, 54)] }],
  'taken-on-other-protocol': [{ ports: [udp(30_004)] }],
  'taken-for-second': [{ ports: [tcp(), udp(30_004)] }],
  'taken-in-update': [{ ports: [udp()] }, { ports: [udp(30_004)] }],
  'protocol-added': [{ ports: [tcp()] }, { ports: [tcp(), udp()] }],
  'type-changed': [{ type: 'ClusterIP', ports: [tcp(), udp()] }, { ports: [tcp(), udp()] }],
  'on-request': [{ ...ONLY_ON_REQUEST, ports: [tcp(30_008), udp()] }],
  'taken-on-request': [{ ...ONLY_ON_REQUEST, ports: [tcp(30_004)] }],
  'out-of-range': [{ ...ONLY_ON_REQUEST, ports: [tcp(80)] }],
  'health-check': [
    { ...HEALTH_CHECKED, healthCheckNodePort: 30_009, ports: [tcp()] },
    { ...HEALTH_CHECKED, ports: [tcp()] },
  ],
  'taken-by-health-check': [{ ports: [udp(30_009)] }],
  'taken-for-health-check': [{ ...HEALTH_CHECKED, healthCheckNodePort: 30_005, ports: [tcp()] }],
}

type WriteService = (verb: 'create' | 'update', service: Service) => Promise<Service | string>

/**
 * Returns, by case, the node ports or the error after each write. Random ports are numbered as they appear.
 *
 * @param write Returns the stored Service, or the message of the error.
 */
export async function writeServices(write: WriteService) {
  const results: Record<string, string[]> = {}
  for (const [name, specs] of Object.entries(SPECS)) {
    const randomPorts = new Set<number>()
    const formatPort = (nodePort = 0): string => {
      if (nodePort < FIRST_DYNAMIC_PORT) return String(nodePort)
      randomPorts.add(nodePort)
      return `random-${[...randomPorts].indexOf(nodePort)}`
    }
    const lines: string[] = []
    for (const [i, spec] of specs.entries()) {
      const metadata = { name, namespace: 'default' }
      const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { type: 'NodePort', ...spec } }
      const stored = await write(i === 0 ? 'create' : 'update', JSON.parse(JSON.stringify(service)))
      if (typeof stored === 'string') lines.push(stored)
      else lines.push((stored.spec.ports ?? []).map(({ nodePort }) => formatPort(nodePort)).join(' '))
    }
    results[name] = lines
  }
  return results
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  isolateScript([RELEASE])
  const { send, stop } = await startRealApiServer(RELEASE)
  const results = await writeServices(async (verb, service) => {
    const path = '/api/v1/namespaces/default/services'
    const targets = {
      create: { method: 'POST', path },
      update: { method: 'PUT', path: `${path}/${service.metadata.name}` },
    }
    const headers = { 'content-type': 'application/json' }
    const { body } = await send({ ...targets[verb], headers, body: JSON.stringify(service) })
    const response = JSON.parse(String(body))
    return response.message ?? response
  })
  stop()
  writeFileSync(RECORDING, `${JSON.stringify(results, undefined, 2)}\n`)
}
