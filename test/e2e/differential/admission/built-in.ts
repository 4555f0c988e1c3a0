/** Built-in admission and warnings that differ between releases. */
import { CORE_API, type Conversation, type Results, summarize } from './conversation.ts'

const CONTAINER = { name: 'c', image: 'app' }
const HARDENED = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
  runAsNonRoot: true,
}
const POD_SPECS = {
  'probe hosts': {
    containers: [
      { ...CONTAINER, name: 'z', livenessProbe: { tcpSocket: { host: 'b', port: 1 } }, securityContext: HARDENED },
      { ...CONTAINER, lifecycle: { preStop: { httpGet: { host: 'a', port: 1 } } }, securityContext: HARDENED },
    ],
  },
  'probe host, host port and privileged': {
    containers: [
      {
        ...CONTAINER,
        readinessProbe: { httpGet: { host: 'a', port: 1 } },
        ports: [{ containerPort: 1, hostPort: 1 }],
        securityContext: { privileged: true },
      },
    ],
  },
  'root in a user namespace': {
    hostUsers: false,
    containers: [{ ...CONTAINER, securityContext: { ...HARDENED, runAsNonRoot: false, runAsUser: 0 } }],
  },
  'unmasked /proc in a user namespace': {
    hostUsers: false,
    containers: [{ ...CONTAINER, securityContext: { ...HARDENED, procMount: 'Unmasked' } }],
  },
  'image volume': {
    containers: [{ ...CONTAINER, securityContext: HARDENED }],
    volumes: [{ name: 'v', image: { reference: 'data:1' } }],
  },
}

export const checkPodSecurity: Conversation = async ({ send }) => {
  const results: Results = {}
  for (const level of ['baseline', 'restricted'])
    for (const version of ['v1.32', 'v1.33', 'v1.34', 'v1.35', 'latest']) {
      const name = `${level}-${version.replace('.', '-')}`
      const prefix = 'pod-security.kubernetes.io/enforce'
      await send('POST', '/api/v1/namespaces', {
        metadata: { name, labels: { [prefix]: level, [`${prefix}-version`]: version } },
      })
      await send('POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } })
      for (const [title, spec] of Object.entries(POD_SPECS)) {
        const pod = { metadata: { name: 'p' }, spec }
        const { body } = await send('POST', `/api/v1/namespaces/${name}/pods?dryRun=All`, pod)
        results[`${name}: ${title}`] = body.message ?? 'admitted'
      }
    }
  return results
}

const ports = [{ port: 80 }]
const SERVICE_SPECS = {
  headless: { clusterIP: 'None', ports },
  'headless with ignored fields': {
    clusterIP: 'None',
    ports,
    externalIPs: ['192.0.2.1'],
    loadBalancerIP: '192.0.2.2',
    sessionAffinity: 'ClientIP',
  },
  'external IPs': { ports, externalIPs: ['192.0.2.1'] },
  PreferClose: { ports, trafficDistribution: 'PreferClose' },
}

export const collectWarnings: Conversation = async ({ send }) => {
  const results: Results = {}
  for (const [title, spec] of Object.entries(SERVICE_SPECS))
    results[title] = summarize(await send('POST', `${CORE_API}/services?dryRun=All`, { metadata: { name: 's' }, spec }))
  results['create Endpoints'] = summarize(await send('POST', `${CORE_API}/endpoints`, { metadata: { name: 'e' } }))
  results['list Endpoints'] = summarize(await send('GET', `${CORE_API}/endpoints`))
  results['get missing Endpoints'] = summarize(await send('GET', `${CORE_API}/endpoints/missing`))
  return results
}

export const copyTopologyLabels: Conversation = async ({ send, settle }) => {
  const zone = 'topology.kubernetes.io/zone'
  const labels = { [zone]: 'a', 'topology.kubernetes.io/region': 'r', 'topology.kubernetes.io/rack': '1', other: 'x' }
  await send('POST', '/api/v1/nodes', { metadata: { name: 'zoned', labels } })
  await send('POST', `${CORE_API}/serviceaccounts`, { metadata: { name: 'default' } })
  await settle()
  const results: Results = {}
  const targets = {
    bound: { kind: 'Node', name: 'zoned' },
    'no-kind': { name: 'zoned' },
    'no-node': { kind: 'Node', name: 'missing' },
  }
  for (const [name, target] of Object.entries(targets)) {
    const metadata = { name, labels: { app: 'web', [zone]: 'own' } }
    await send('POST', `${CORE_API}/pods`, { metadata, spec: { containers: [CONTAINER] } })
    await send('POST', `${CORE_API}/pods/${name}/binding`, { metadata: { name }, target })
    results[name] = (await send('GET', `${CORE_API}/pods/${name}`)).body.metadata?.['labels']
  }
  const assigned = { metadata: { name: 'assigned' }, spec: { nodeName: 'zoned', containers: [CONTAINER] } }
  results['assigned'] = (await send('POST', `${CORE_API}/pods`, assigned)).body.metadata?.['labels']
  return results
}

const NETWORKING_API = '/apis/networking.k8s.io/v1'

export const allocateFromServiceCidrs: Conversation = async ({ send, settle }) => {
  const results: Results = {}
  const { metadata, spec, status } = (await send('GET', `${NETWORKING_API}/servicecidrs/kubernetes`)).body
  const conditions = (status as { conditions?: object[] }).conditions?.map((each) => ({
    ...each,
    lastTransitionTime: 0,
  }))
  results['default'] = { spec, conditions, generation: metadata?.['generation'] }
  const addCidr = (name: string, cidrs: string[]) =>
    send('POST', `${NETWORKING_API}/servicecidrs`, { metadata: { name }, spec: { cidrs } })
  const addService = async (name: string, clusterIP: string) =>
    (await send('POST', `${CORE_API}/services`, { metadata: { name }, spec: { clusterIP, ports } })).body.message ??
    'created'
  for (const cidrs of [[], ['x'], ['10.1.0.1/24'], ['010.1.0.0/24'], ['10.1.0.0/24', '10.2.0.0/24'], ['2001:DB8::/64']])
    results[`cidrs ${cidrs}`] = (await addCidr('bad', cidrs)).body['details']
  results['outside'] = await addService('outside', '10.200.0.1')
  await addCidr('extra', ['10.200.0.0/29'])
  await settle()
  results['inside'] = await addService('inside', '10.200.0.1')
  results['taken'] = await addService('taken', '10.200.0.1')
  results['network address'] = await addService('network', '10.200.0.0')
  results['broadcast address'] = await addService('broadcast', '10.200.0.7')
  const extra = (await send('GET', `${NETWORKING_API}/servicecidrs/extra`)).body
  const changed = { ...extra, spec: { cidrs: ['10.201.0.0/29'] } }
  results['changed'] = summarize(await send('PUT', `${NETWORKING_API}/servicecidrs/extra`, changed))
  const addAddress = async (name: string, parentRef?: object) =>
    summarize(await send('POST', `${NETWORKING_API}/ipaddresses`, { metadata: { name }, spec: { parentRef } }))
  results['address without parent'] = await addAddress('10.200.0.2')
  results['address with a bad name'] = await addAddress('x', {})
  results['IPv6 address'] = await addAddress('2001:db8::1', { resource: 'gateways', name: 'g' })
  results['address'] = await addAddress('10.200.0.2', { resource: 'gateways', name: 'g' })
  await settle()
  results['reserved'] = await addService('reserved', '10.200.0.2')
  return results
}
