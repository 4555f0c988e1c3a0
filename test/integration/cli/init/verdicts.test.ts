/** The tests that `orrery init --manifests` writes find no error in a correct application, and name a mistake. */
import { expect, test } from 'vitest'
import {
  createApp,
  createAutoscaler,
  createClaim,
  createGateway,
  createHttpRoute,
  createIngress,
  createObject,
  createService,
  keepApart,
  readSecret,
  requireNode,
  spreadOver,
  toBackend,
  toRule,
  WITH_CLAIM,
} from '#test/support/applications'
import { createTempDirectory } from '#test/support/cli'
import { soakRows } from '#test/support/soak'
import { Project } from './project.ts'

const directory = createTempDirectory()
const HOSTNAME = 'kubernetes.io/hostname'
const ZONE = 'topology.kubernetes.io/zone'
const ROUTED = [createService(), createIngress()]
const RECREATE = { strategy: { type: 'Recreate' } }
const NO_HOOK = { lifecycle: undefined }
const CLAIM_TEMPLATES = {
  volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: Reflect.get(createClaim(), 'spec') }],
}
const DATABASE = [
  createApp({
    kind: 'StatefulSet',
    name: 'db',
    spec: { replicas: 1, ...CLAIM_TEMPLATES },
    container: {
      image: 'postgres:17',
      env: [{ name: 'POSTGRES_PASSWORD', value: 'example' }],
      ports: [{ containerPort: 5432 }],
      readinessProbe: { tcpSocket: { port: 5432 } },
    },
  }),
  createService('db', { ports: [{ port: 5432 }] }),
]
const WAIT_FOR_DATABASE = {
  name: 'wait',
  image: 'busybox',
  command: ['sh', '-c', 'until nc -z db 5432; do sleep 2; done'],
}
const denyAll = (...ingress: object[]) =>
  createObject('networking.k8s.io/v1', 'NetworkPolicy', 'deny', { spec: { podSelector: {}, ingress } })

/** An application whose pods pause for that long, behind an Ingress of that class. */
const behind = (ingressClassName: string, seconds?: number) => [
  createApp({
    container: { lifecycle: seconds && { preStop: { sleep: { seconds } } } },
    pod: { terminationGracePeriodSeconds: (seconds ?? 0) + 30 },
  }),
  createService(),
  // GKE reads only the annotation.
  createIngress(
    { ingressClassName, rules: [toRule('shop.example.com')] },
    { 'kubernetes.io/ingress.class': ingressClassName },
  ),
]
const GATED_NAMESPACE = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'shop', labels: { 'elbv2.k8s.aws/pod-readiness-gate-inject': 'enabled' } },
}

type Row = readonly [title: string, objects: readonly object[]]

const GREEN: readonly Row[] = [
  [
    'a route, a Secret, a node label and an image that a pipeline fills in',
    [
      createApp({ pod: { nodeSelector: { team: 'shop' } }, container: { ...readSecret('login'), image: '${IMAGE}' } }),
      ...ROUTED,
    ],
  ],
  ...soakRows<Row>(
    [
      'a StatefulSet with one replica and a claim',
      [createApp({ kind: 'StatefulSet', spec: { replicas: 1, ...CLAIM_TEMPLATES } }), createService()],
    ],
    [
      'Recreate behind a NetworkPolicy',
      [createApp({ spec: { replicas: 1, ...RECREATE } }), createService(), denyAll()],
    ],
    ["AWS's advice for an ALB", [GATED_NAMESPACE, ...behind('alb', 10)]],
    ['a pause behind Traefik', behind('traefik', 5)],
    ["a pause behind OpenShift's router", behind('openshift-default', 7)],
    ['a pause behind Istio', behind('istio', 5)],
    ['a pause behind Contour', behind('contour', 5)],
    ["Google's advice for GKE", behind('gce', 120)],
    ["Microsoft's advice for Application Gateway", behind('azure-application-gateway', 90)],
    ['no Service', [createApp({ spec: { replicas: 1 } })]],
    ['a StatefulSet without a Service', [createApp({ kind: 'StatefulSet' })]],
    ['a StatefulSet with a route', [createApp({ kind: 'StatefulSet' }), ...ROUTED]],
    [
      'an autoscaler in place of replicas, a sidecar and a digest',
      [
        createApp({
          spec: { replicas: undefined },
          container: { image: `acme/web@sha256:${'a'.repeat(64)}`, resources: { requests: { cpu: '100m' } } },
          pod: { initContainers: [{ name: 'proxy', image: 'acme/proxy', restartPolicy: 'Always' }] },
        }),
        createAutoscaler(3),
        ...ROUTED,
      ],
    ],
    [
      'a wildcard host, a pattern and TLS',
      [
        createApp(),
        createService(),
        createIngress(
          { rules: [toRule('*.example.com', '/api(/|$)(.*)')], tls: [{ hosts: ['*.example.com'], secretName: 'tls' }] },
          { 'nginx.ingress.kubernetes.io/rewrite-target': '/$2' },
        ),
      ],
    ],
    [
      'a pattern that its start does not match',
      [
        createApp(),
        createService(),
        createIngress(
          { rules: [toRule('shop.example.com', '/v[0-9]+')] },
          { 'nginx.ingress.kubernetes.io/use-regex': 'true' },
        ),
      ],
    ],
    ['a default backend', [createApp(), createService(), createIngress({ defaultBackend: toBackend() })]],
    [
      'a host that a pipeline fills in',
      [createApp(), createService(), createIngress({ rules: [toRule('shop.${DOMAIN}')] })],
    ],
    [
      'an ALB on AWS, and a shared file system',
      [
        GATED_NAMESPACE,
        createApp({
          ...WITH_CLAIM,
          container: { ...WITH_CLAIM.container, lifecycle: { preStop: { sleep: { seconds: 10 } } } },
        }),
        createClaim({ accessModes: ['ReadWriteMany'], storageClassName: 'efs-sc' }),
        createService(),
        createIngress({ ingressClassName: 'alb', rules: [toRule(undefined, '/*')] }),
      ],
    ],
    [
      'a node pool and an instance type on GKE',
      [
        createApp({
          pod: { nodeSelector: { 'cloud.google.com/gke-nodepool': 'web', 'node.kubernetes.io/instance-type': 'n2' } },
          // On Google's cloud, an Ingress without a class belongs to GKE's load balancer, which needs a longer pause.
          container: { lifecycle: { preStop: { sleep: { seconds: 20 } } } },
        }),
        ...ROUTED,
      ],
    ],
    [
      'a Gateway that redirects to HTTPS',
      [
        createApp(),
        createService(),
        createGateway({ name: 'http', port: 80, protocol: 'HTTP' }, { name: 'https', port: 443, protocol: 'HTTPS' }),
        createHttpRoute({ parentRefs: [{ name: 'public', sectionName: 'https' }] }),
        createHttpRoute(
          {
            parentRefs: [{ name: 'public', sectionName: 'http' }],
            rules: [{ filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] }],
          },
          'redirect',
        ),
      ],
    ],
    ['a Gateway of the platform', [createApp(), createService(), createHttpRoute()]],
    [
      'a path that nginx does not have',
      [
        createApp({
          container: {
            image: 'nginx',
            ports: [{ name: 'http', containerPort: 80 }],
            readinessProbe: { httpGet: { port: 80 } },
          },
        }),
        createService(),
        createIngress({ rules: [toRule('shop.example.com', '/app')] }),
      ],
    ],
    ['a gRPC port', [createApp(), createService('web', { ports: [{ name: 'grpc', port: 9000, targetPort: 8080 }] })]],
    [
      'a policy that admits the ingress controller',
      [createApp(), ...ROUTED, denyAll({ from: [{ namespaceSelector: { matchLabels: { name: 'traefik' } } }] })],
    ],
    [
      'a database that the pods wait for',
      [...DATABASE, createApp({ spec: { replicas: 3 }, pod: { initContainers: [WAIT_FOR_DATABASE] } }), ...ROUTED],
    ],
    ['only a database', DATABASE],
    [
      'a CloudNativePG Cluster and its Secret',
      [
        createApp({ container: readSecret('db-app', 'uri') }),
        createObject('postgresql.cnpg.io/v1', 'Cluster', 'db', { spec: { instances: 2 } }),
      ],
    ],
    [
      'GPUs and large requests beside a DaemonSet',
      [
        createApp({ container: { resources: { limits: { 'nvidia.com/gpu': 2, cpu: 16, memory: '64Gi' } } } }),
        createApp({ kind: 'DaemonSet', name: 'agent', container: { resources: { requests: { cpu: '3' } } } }),
      ],
    ],
    ['a required anti-affinity with a surge', [createApp({ spec: { replicas: 3 }, pod: keepApart(HOSTNAME) })]],
    ['a strict spread over nodes', [createApp({ spec: { replicas: 3 }, pod: spreadOver(HOSTNAME) })]],
    ['a strict spread over zones', [createApp({ spec: { replicas: 3 }, pod: spreadOver(ZONE) })]],
    ['a strict spread over a label of its own', [createApp({ pod: spreadOver('karpenter.sh/capacity-type') })]],
    ['a role in a node affinity', [createApp({ pod: requireNode('node-role.kubernetes.io/worker', 'Exists') })]],
    [
      'a named zone and arm64',
      [createApp({ pod: { nodeSelector: { [ZONE]: 'us-east-1a', 'kubernetes.io/arch': 'arm64' } } })],
    ],
    ['pods that are pinned to a host', [createApp({ pod: { nodeSelector: { [HOSTNAME]: 'big' } } }), ...ROUTED]],
    ['a toleration of everything', [createApp({ pod: { tolerations: [{ operator: 'Exists' }] } })]],
    [
      'replicas that share a local-path claim',
      [createApp(WITH_CLAIM), createClaim({ storageClassName: 'local-path' })],
    ],
    [
      'Recreate with a disk on Azure',
      [
        createApp({ ...WITH_CLAIM, spec: { replicas: 1, ...RECREATE } }),
        createClaim({ storageClassName: 'managed-csi' }),
        ...ROUTED,
      ],
    ],
    ['OnDelete', [createApp({ kind: 'StatefulSet', spec: { updateStrategy: { type: 'OnDelete' } } })]],
    [
      'a probe with a long delay',
      [
        createApp({
          spec: { replicas: 3, strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } },
          container: { readinessProbe: { httpGet: { port: 8080 }, initialDelaySeconds: 280 } },
        }),
      ],
    ],
    ['only a DaemonSet', [createApp({ kind: 'DaemonSet' })]],
  ),
]

test.for(GREEN)('after -u, the tests pass for %s', async ([, objects]) => {
  const project = new Project(directory, objects)
  expect((await project.initFromManifests()).err).toBe('')
  const check = await project.runCheck({ isUpdate: true })
  const examples = project.has('app.test.ts') ? await project.runExamples() : {}
  expect(check['start']).toBe('passed')
  // A model that passes may still warn of the manifests, as of a claim that several replicas share.
  const isGreen = (result: string) => /^(passed$|skipped$|WARN )/.test(result) && !/^(FAIL|INCONCLUSIVE) /m.test(result)
  expect(Object.values({ ...check, ...examples }).filter((result) => !isGreen(result))).toEqual([])
})

type RedRow = readonly [title: string, objects: readonly object[], name: string, failure: RegExp]

test.each<RedRow>([
  [
    'a rolling update without a preStop hook',
    [createApp({ container: NO_HOOK }), createService()],
    'rollout',
    /dropped-requests[^]*preStop/,
  ],
  [
    'a route to a port that the Service lacks',
    [createApp(), createService('web', { ports: [{ name: 'web', port: 80, targetPort: 8080 }] }), createIngress()],
    'start',
    /ERROR .*shop/,
  ],
  [
    'a misspelt backend',
    [createApp(), createService(), createIngress({ rules: [toRule('a.io', '/', toBackend('wbe'))] })],
    'start',
    /wbe/,
  ],
  [
    'a pause that is too short for an ALB',
    [GATED_NAMESPACE, ...behind('alb', 5)],
    'rollout',
    /hook of the workload pauses for only 5s, but an AWS ALB .*seconds: 10 .*AWS advises/,
  ],
  [
    'an ALB without a readiness gate',
    behind('alb', 10),
    'rollout',
    /pod-readiness-gate-inject: enabled on Namespace shop/,
  ],
  ...soakRows<RedRow>(
    ['a misspelt selector', [createApp(), createService('web', { selector: { app: 'wbe' } })], 'start', /ERROR .*shop/],
    ['no pause behind Traefik', behind('traefik'), 'rollout', /Sleep in a preStop hook.*seconds: 5 /],
    ['no pause behind GKE', behind('gce'), 'rollout', /Sleep in a preStop hook.*seconds: 120 /],
    [
      'no pause behind Application Gateway',
      behind('azure-application-gateway'),
      'rollout',
      /Sleep in a preStop hook.*seconds: 90 /,
    ],
    [
      'one replica without a preStop hook',
      [createApp({ spec: { replicas: 1 }, container: NO_HOOK }), createService()],
      'rollout',
      /preStop/,
    ],
    [
      'a rolling update of one pod with a disk',
      [createApp({ ...WITH_CLAIM, spec: { replicas: 1 } }), createClaim({ storageClassName: 'gp3' })],
      'rollout',
      /multi-attach/,
    ],
    [
      'a surge that finds no free zone',
      [createApp({ spec: { replicas: 3 }, pod: keepApart(ZONE) })],
      'rollout',
      /anti-affinity/,
    ],
    ['a paused Deployment', [createApp({ spec: { paused: true } })], 'start', /manual-update[^]*paused/],
    ['a misspelt image', [createApp({ container: { image: 'Acme/Web:1' } })], 'start', /InvalidImageName/],
  ),
])('the check fails for %s', async (_, objects, name, failure) => {
  const project = new Project(directory, objects)
  await project.initFromManifests()
  expect((await project.runCheck({ cases: [name] }))[name]).toMatch(failure)
})
