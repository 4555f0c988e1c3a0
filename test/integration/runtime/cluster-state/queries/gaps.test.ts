/** Each gap is reported for one input, and not for its nearest neighbour that does not depend on it. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { SIMULATION_GAPS, type SimulationGapId } from '#api/assumptions/features'
import { FIDELITY_PAGE } from '#cli/dev/generate/fidelity'
import { type Cluster, createCluster, type Fault } from '#runtime/public-api/index'

const base = createCluster({ nodes: 1, ingress: true, images: [{ image: 'busy', cpu: '200m' }] })
const listFeatures = ({ assumptions }: Cluster) => assumptions.map(({ feature }) => feature)
const manifest = (apiVersion: string, kind: string, body: string, metadata = 'name: a') =>
  `---\n{apiVersion: ${apiVersion}, kind: ${kind}, metadata: {${metadata}}, ${body}}\n`
const pod = (spec: string, container = 'image: nginx', metadata?: string) =>
  manifest('v1', 'Pod', `spec: {containers: [{name: c, ${container}}], ${spec}}`, metadata)
const deployment = (replicas: string, metadata?: string) =>
  manifest(
    'apps/v1',
    'Deployment',
    `spec: {replicas: ${replicas}, selector: {matchLabels: {a: b}},
    template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: nginx}]}}}`,
    metadata,
  )
const admission = (kind: string, body: string) => manifest('admissionregistration.k8s.io/v1', kind, body)
const rules = (resource: string) =>
  `[{apiGroups: ['*'], apiVersions: [v1], operations: [CREATE], resources: [${resource}]}]`
const WEBHOOKS = `webhooks: [{name: a.b.io, sideEffects: None, admissionReviewVersions: [v1],
  clientConfig: {url: 'https://a.io'}, rules: ${rules('%')}}]`
const claim = (mode = 'ReadWriteOnce') =>
  manifest('v1', 'PersistentVolumeClaim', `spec: {accessModes: [${mode}], resources: {requests: {storage: 1Mi}}}`)
const persistentVolume = (spec: string) =>
  manifest('v1', 'PersistentVolume', `spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, ${spec}}`)
const NODE_AFFINITY =
  'nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}'
const CLAIMED = 'volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]'
const script = (text: string) =>
  `image: busybox, command: [sh, -c, '${text}'], volumeMounts: [{name: v, mountPath: /v}]`
const SECRET = manifest('v1', 'Secret', 'stringData: {k: v}')
const PRIVATE_FILES = 'volumes: [{name: v, secret: {secretName: a, defaultMode: 256}}]'
const hostPod = (name: string, path: string, text: string, spec = '') =>
  pod(`restartPolicy: Never, volumes: [{name: v, hostPath: {path: ${path}}}], ${spec}`, script(text), `name: ${name}`)
const LATE_START = "initContainers: [{name: i, image: busybox, command: [sleep, '8']}]"
const customObject = (group: string, kind: string, plural: string) =>
  manifest(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
    `spec: {group: ${group}, scope: Namespaced, names: {plural: ${plural}, kind: ${kind}}, versions: [{name: v1,
      served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object}}}}}]}`,
    `name: ${plural}.${group}, annotations: {api-approved.kubernetes.io: unapproved}`,
  ) + manifest(`${group}/v1`, kind, 'spec: {}')
const LOCAL_PROFILE = 'Localhost, localhostProfile: p'

test('a new cluster assumes nothing', () => {
  expect(base.assumptions).toEqual([])
  expect(createCluster({ nodes: 1, systemPods: true, cni: 'calico', cloud: 'aws' }).assumptions).toEqual([])
})

test.each<[feature: SimulationGapId, reported: string, unreported: string, template: string]>([
  ['volume-capacity', '2', '1', claim() + pod(CLAIMED, script('dd if=/dev/zero of=/v/f bs=1M count=%'))],
  ['file-ownership', '7', '0', claim() + pod(`${CLAIMED}, securityContext: {runAsUser: %}`, script('touch /v/f'))],
  [
    'file-ownership',
    '/v',
    '/tmp',
    pod('volumes: [{name: v, hostPath: {path: /d}}], securityContext: {runAsUser: 7, fsGroup: 7}', script('touch %/f')),
  ],
  [
    'file-ownership',
    'runAsGroup',
    'fsGroup',
    SECRET + pod(`${PRIVATE_FILES}, securityContext: {runAsUser: 7, %: 7}`, script('cat /v/k')),
  ],
  [
    'host-path',
    '/mnt/data',
    '/var/log',
    pod('volumes: [{name: v, hostPath: {path: %, type: Directory}}]', script('true')),
  ],
  ['host-path', 'File', 'FileOrCreate', pod('volumes: [{name: v, hostPath: {path: /etc/a, type: %}}]', script('true'))],
  [
    'remote-volume',
    'v',
    'empty',
    pod(
      'volumes: [{name: v, csi: {driver: d}}, {name: empty}]',
      'image: nginx, volumeMounts: [{name: %, mountPath: /v}]',
    ),
  ],
  ['nested-path', '/data', '/data/a', hostPod('a', '/data/a', 'sleep 5; touch /v/f') + hostPod('b', '%', 'sleep 99')],
  [
    'nested-path',
    '/data/a',
    '/data/b',
    hostPod('a', '/data', 'mkdir /v/a; touch /v/a/f') + hostPod('b', '%', 'ls /v', LATE_START),
  ],
  ['image-file', '..data/k', 'k', SECRET + pod(PRIVATE_FILES, script('cat /v/%'))],
  ['host-path', 'local', 'hostPath', persistentVolume(`%: {path: /mnt/a}, ${NODE_AFFINITY}`)],
  [
    'storage-parameter',
    'nodeStageSecretRef',
    'volumeAttributes',
    persistentVolume('csi: {driver: a.io, volumeHandle: a, %: {name: a, namespace: a}}'),
  ],
  ['block-device', '{name: v, devicePath: /dev/v}', '', pod(CLAIMED, 'image: nginx, volumeDevices: [%]')],
  ['single-pod-volume', 'ReadWriteOncePod', 'ReadWriteOnce', claim('%') + pod(`${CLAIMED}, nodeName: node-1`)],
  ['storage-capacity', 'true', 'false', manifest('storage.k8s.io/v1', 'CSIDriver', 'spec: {storageCapacity: %}')],
  ['apparmor-profile', LOCAL_PROFILE, 'RuntimeDefault', pod('securityContext: {appArmorProfile: {type: %}}')],
  [
    'apparmor-profile',
    'localhost/p',
    'unconfined',
    pod('', undefined, 'name: a, annotations: {container.apparmor.security.beta.kubernetes.io/c: %}'),
  ],
  [
    'seccomp-profile',
    LOCAL_PROFILE,
    'RuntimeDefault',
    pod('', 'image: nginx, securityContext: {seccompProfile: {type: %}}'),
  ],
  [
    'runtime-handler',
    'runtimeClassName: a',
    '',
    manifest('node.k8s.io/v1', 'RuntimeClass', 'handler: runsc') + pod('%'),
  ],
  ['tls', 'HTTPS', 'HTTP', pod('', 'image: nginx, readinessProbe: {httpGet: {port: 80, scheme: %}}')],
  [
    'tls',
    'localhost:80',
    'example.com',
    pod('', "image: nginx, readinessProbe: {exec: {command: [curl, 'https://%']}}"),
  ],
  ['cpu-throttling', 'cpu: 1', 'memory: 1Gi', pod('resources: {limits: {%}}', 'image: busy')],
  ['bind-address', '127.0.0.1', '0.0.0.0', pod('', 'image: redis, args: [--bind, %]')],
  ['bind-address', 'HOST', 'DB_HOST', pod('', 'image: app, env: [{name: %, value: localhost}]')],
  [
    'capabilities',
    '0',
    '7',
    pod('securityContext: {runAsUser: %}', 'image: app, securityContext: {capabilities: {drop: [ALL]}}'),
  ],
  [
    'api-warning',
    'kubernetes.io/tls',
    'Opaque',
    manifest('v1', 'Secret', 'type: %, stringData: {tls.crt: a, tls.key: b}'),
  ],
  ['api-warning', 'pods/exec', 'pods', admission('ValidatingWebhookConfiguration', WEBHOOKS)],
  ['cpu-throttling', '199m', '200m', pod('', 'image: busy, resources: {limits: {cpu: %}}')],
  [
    'critical-pod-admission',
    'priorityClassName: system-cluster-critical',
    '',
    pod('nodeName: node-1, %', 'image: nginx, resources: {requests: {cpu: 999}}'),
  ],
  [
    'custom-metrics',
    '1',
    '0',
    deployment('%') +
      manifest(
        'autoscaling/v2',
        'HorizontalPodAutoscaler',
        `spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a},
          metrics: [{type: External, external: {metric: {name: q}, target: {type: Value, value: 1}}}]}`,
      ),
  ],
  [
    'component-config',
    'kube-system',
    'default',
    manifest('v1', 'ConfigMap', 'data: {Corefile: a}', 'name: coredns, namespace: %'),
  ],
  [
    'audit',
    'baseline',
    'restricted',
    manifest(
      'v1',
      'Namespace',
      '',
      'name: a, labels: {pod-security.kubernetes.io/audit: restricted, pod-security.kubernetes.io/warn: %}',
    ),
  ],
  [
    'audit',
    'Audit',
    'Audit, Warn',
    admission('ValidatingAdmissionPolicyBinding', 'spec: {policyName: a, validationActions: [%]}'),
  ],
  ['admission-scope', 'pods/eviction', 'pods', admission('MutatingWebhookConfiguration', WEBHOOKS)],
  ['admission-scope', 'tokenreviews', 'pods/eviction', admission('ValidatingWebhookConfiguration', WEBHOOKS)],
  [
    'validation-rule',
    '+02:00',
    'UTC',
    admission(
      'ValidatingAdmissionPolicy',
      `spec: {matchConstraints: {resourceRules: ${rules('pods')}},
        validations: [{expression: 'timestamp(object.metadata.creationTimestamp).getHours("%") > 1'}]}`,
    ),
  ],
  [
    'validation-rule',
    'isbn',
    'uuid',
    manifest(
      'apiextensions.k8s.io/v1',
      'CustomResourceDefinition',
      `spec: {group: a.io, scope: Cluster, names: {plural: books, kind: Book}, versions: [{name: v1, served: true,
        storage: true, schema: {openAPIV3Schema: {type: object, properties: {id: {type: string, format: %}}}}}]}`,
      'name: books.a.io',
    ),
  ],
  [
    'ip-family',
    'PreferDualStack',
    'SingleStack',
    manifest('v1', 'Service', 'spec: {ipFamilyPolicy: %, ports: [{port: 80}]}'),
  ],
  [
    'rollback-annotation',
    'to',
    'from',
    deployment('0', "name: a, annotations: {deprecated.deployment.rollback.%: '1'}"),
  ],
  [
    'ingress-feature',
    'resource: {kind: Bucket, name: a}',
    'service: {name: a, port: {number: 80}}',
    manifest('networking.k8s.io/v1', 'Ingress', 'spec: {defaultBackend: {%}}'),
  ],
])('%s is reported for "%s", and not for "%s"', (feature, reported, unreported, template) => {
  expect(deploy(template.replace('%', reported))).toContain(feature)
  expect(deploy(template.replace('%', unreported))).not.toContain(feature)
})

function deploy(manifests: string) {
  const cluster = base.fork()
  cluster.apply(manifests)
  cluster.run('20s')
  return listFeatures(cluster)
}

test.each([
  ['CiliumNetworkPolicy', ['unenforced-policy'], 'cilium.io', 'ciliumnetworkpolicies'],
  ['AdminNetworkPolicy', ['unenforced-policy'], 'policy.networking.k8s.io', 'adminnetworkpolicies'],
  ['GRPCRoute', ['route-kind'], 'gateway.networking.k8s.io', 'grpcroutes'],
])('a %s assumes %j', (kind, features, group, plural) => {
  expect(deploy(customObject(group, kind, plural))).toEqual([...features, 'operator'])
})

test('an HTTPRoute assumes no operator, because the ingress controller acts on it', () => {
  expect(deploy(customObject('gateway.networking.k8s.io', 'HTTPRoute', 'httproutes'))).toEqual([])
})

test.each([
  ['--force --grace-period=0', ['replaced-pod']],
  ['', []],
])('a pod that is created again after a deletion with "%s" assumes %j', (flags, features) => {
  const cluster = base.fork()
  const sleeper = pod('', 'image: busybox, command: [sleep, infinity]')
  cluster.apply(sleeper)
  cluster.waitForReady()
  cluster.kubectl(`delete pod a ${flags}`)
  cluster.apply(sleeper)
  cluster.run('5s')
  expect(listFeatures(cluster)).toEqual(features)
})

test.each([
  ['', ['apply-migration'], 'v'],
  ['--server-side', [], ''],
])('a server-side apply after an apply with "%s" assumes %j', (flags, features, leftover) => {
  const cluster = base.fork()
  cluster.kubectl(`apply ${flags} -f -`, { stdin: manifest('v1', 'ConfigMap', 'data: {a: v, b: v}') })
  cluster.kubectl('apply --server-side -f -', { stdin: manifest('v1', 'ConfigMap', 'data: {a: v}') })
  expect(cluster.kubectl('get configmap a -o jsonpath={.data.b}')).toBe(leftover)
  expect(listFeatures(cluster)).toEqual(features)
})

const CLUSTERS = {
  small: base,
  older: createCluster({ nodes: 1, kubernetesVersion: '1.35' }),
  redundant: createCluster({ nodes: 2, controlPlanes: 3 }),
}
const stopEtcd = (duration: '50s' | '100s', ...hosts: string[]): Fault[] =>
  hosts.map((host) => ({ kind: 'stop', process: `etcd/${host}`, duration }))

test.each<[keyof typeof CLUSTERS, Fault[], SimulationGapId[]]>([
  ['small', stopEtcd('100s', 'cp-1'), ['apiserver-liveness']],
  ['small', stopEtcd('50s', 'cp-1'), []],
  [
    'redundant',
    [
      { kind: 'power', host: 'cp-1' },
      { kind: 'power', host: 'cp-2' },
    ],
    ['apiserver-liveness'],
  ],
  ['redundant', stopEtcd('50s', 'cp-1', 'cp-2'), []],
  ['redundant', [{ kind: 'power', host: 'cp-1', duration: '80s' }], []],
  [
    'redundant',
    [
      { kind: 'power', host: 'node-1' },
      { kind: 'power', host: 'node-2' },
    ],
    ['full-disruption'],
  ],
  ['redundant', [{ kind: 'power', host: 'node-1' }], []],
  ['small', [{ kind: 'hold-watch', resource: 'pods' }], ['stale-controller']],
  ['small', [{ kind: 'drop-watch', resource: 'pods' }], ['stale-controller']],
  ['small', [{ kind: 'stale-cache', address: 'kube-apiserver/cp-1', duration: '5s' }], ['stale-controller']],
  ['small', [{ kind: 'hold-watch', resource: 'deployments.apps' }], []],
  ['older', [{ kind: 'hold-watch', resource: 'pods' }], []],
])('the %s cluster under %j assumes %j', (name, faults, features) => {
  const cluster = CLUSTERS[name].fork()
  cluster.apply(deployment('1'))
  for (const fault of faults) cluster.faults.inject(fault)
  cluster.run('100s')
  expect([...new Set(listFeatures(cluster))]).toEqual(features)
})

test.each(['cp-1', 'cp-2', 'cp-3', 'node-1'])('a shutdown of %s reports only the leadership that it holds', (host) => {
  const cluster = CLUSTERS.redundant.fork()
  const leaders = {
    etcd: cluster.etcd.status().find(({ role }) => role === 'leader')?.member,
    'kube-scheduler': cluster.kubectl('get lease kube-scheduler -n kube-system -o jsonpath={.spec.holderIdentity}'),
  }
  const held = Object.entries(leaders).filter(([, leader]) => leader?.includes(host))
  cluster.faults.inject({ kind: 'shutdown', host })
  expect(cluster.assumptions).toMatchObject(held.map(([field]) => ({ feature: 'leader-handover', field })))
})

test.each([
  ['/v', true],
  ['/tmp', false],
])('a write to %s without a connection to the storage is reported: %s', (directory, isReported) => {
  const cluster = base.fork()
  cluster.apply(
    pod(
      'volumes: [{name: v, nfs: {server: a, path: /a}}]',
      script(`touch /v/a; sleep 20; touch ${directory}/b; sleep 999`),
    ),
  )
  cluster.run('15s')
  cluster.faults.inject({ kind: 'partition', from: 'node-1', to: 'network' })
  cluster.run('1m')
  expect(listFeatures(cluster).includes('unreachable-storage')).toBe(isReported)
})

const REQUEST = btoa('-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n')

test.each([
  [
    'api-warning',
    admission(
      'ValidatingAdmissionPolicy',
      `spec: {matchConstraints: {resourceRules: ${rules('pods')}}, validations: [{expression: 'true'}]}`,
    ),
  ],
  [
    'flow-control',
    manifest('flowcontrol.apiserver.k8s.io/v1', 'FlowSchema', 'spec: {priorityLevelConfiguration: {name: exempt}}'),
  ],
  [
    'certificate-request',
    manifest(
      'certificates.k8s.io/v1',
      'CertificateSigningRequest',
      `spec: {signerName: a.io/b, usages: [client auth], request: ${REQUEST}}`,
    ),
  ],
])('%s is reported for an object of its kind', (feature, object) => {
  expect(deploy(object)).toEqual([feature])
})

test.each([
  ['get secrets --as system:node:node-1 --as-group system:nodes', ['node-authorizer']],
  ['auth can-i get secrets --as system:node:node-1 --as-group system:nodes', ['node-authorizer']],
  ['get configmap coredns -n kube-system --ignore-not-found', ['component-config']],
  ['get configmap cluster-info -n kube-public --ignore-not-found', ['component-config']],
  [`patch flowschema probes --type merge -p '{"spec":{"matchingPrecedence":3}}'`, ['flow-control']],
  ['label service kubernetes a=b', ['bootstrap-repair']],
  ['get service kubernetes', []],
  ['get clusterrole system:coredns --ignore-not-found', ['component-config']],
  ['get pods -A', ['system-pods']],
  ['get pods -A -l app=web', []],
  ['get pods', []],
  ['describe node node-1', []],
  ['logs -n kube-system -l k8s-app=kube-dns', ['system-pods']],
  ['get deployment coredns -n kube-system --ignore-not-found', ['system-pods']],
  ['get deployment mine -n kube-system --ignore-not-found', []],
  ['get secrets -n kube-system', []],
  [
    `run a --attach --restart=Never --image=busybox -- sh -c 'nslookup kube-dns.kube-system.svc.cluster.local; true'`,
    ['system-pods'],
  ],
])('kubectl %s assumes %j', (command, features) => {
  const cluster = base.fork()
  cluster.kubectl(command)
  cluster.run('1s')
  expect(listFeatures(cluster)).toEqual(features)
})

test('a cluster with system pods does not report their absence', () => {
  const cluster = createCluster({ nodes: 1, systemPods: true })
  expect(cluster.kubectl('get pods -A')).toContain('coredns')
  expect(listFeatures(cluster)).toEqual([])
})

test.each([
  ['--image=redis', true],
  ['--image=report --restart=Never', true],
  ['--image=app --command -- sh -c "echo starting; server"', true],
  ['--image=app --command -- sh -c "echo starting; sleep 99"', false],
  ['--image=redis --annotations="orrery.dev/behaviour=log: ready"', false],
])('reading the log of a pod with %s is reported: %s', (flags, isReported) => {
  const cluster = base.fork()
  cluster.kubectl(`run a ${flags}`)
  cluster.run('30s')
  expect(listFeatures(cluster)).not.toContain('program-log')
  cluster.logs('a')
  expect(listFeatures(cluster).includes('program-log')).toBe(isReported)
})

test('a review of the access of a node is reported', () => {
  const cluster = base.fork()
  const spec = { groups: ['system:nodes'], resourceAttributes: { verb: 'get', resource: 'secrets' } }
  const body = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', metadata: {}, spec }
  cluster.kubectl.request({ verb: 'create', resource: 'subjectaccessreviews.authorization.k8s.io', body })
  expect(listFeatures(cluster)).toEqual(['node-authorizer'])
})

test('the arguments of a system pod are reported', () => {
  const cluster = createCluster({ nodes: 1, systemPods: true })
  cluster.kubectl(
    `patch deployment/coredns -n kube-system -p 'spec: {template: {spec: {containers: [{name: coredns, args: [-quiet]}]}}}'`,
  )
  cluster.run('1s')
  expect(listFeatures(cluster)).toEqual(['component-config'])
})

test('a running container may fill an expanded volume', () => {
  const cluster = base.fork()
  cluster.apply(
    manifest('storage.k8s.io/v1', 'StorageClass', 'provisioner: disk.example.com, allowVolumeExpansion: true'),
  )
  cluster.apply(
    claim().replace('accessModes', 'storageClassName: a, accessModes') + pod(CLAIMED, script('sleep infinity')),
  )
  cluster.waitForReady()
  cluster.kubectl(`patch pvc a -p 'spec: {resources: {requests: {storage: 2Gi}}}'`)
  cluster.run('3m')
  cluster.exec('a', 'dd if=/dev/zero of=/v/f bs=1G count=2')
  expect(listFeatures(cluster)).not.toContain('volume-capacity')
  cluster.exec('a', 'dd if=/dev/zero of=/v/g bs=1M count=1')
  expect(listFeatures(cluster)).toContain('volume-capacity')
})

test.each([FIDELITY_PAGE, 'docs/reference/fidelity.md'])('%s links only to assumptions that exist', (page) => {
  const links = [...readFileSync(page, 'utf8').matchAll(/\[`([\w-]+)`\]\([./\w]*assumptions\.md[^)]*\)/g)]
  expect(links).not.toEqual([])
  expect(Object.keys(SIMULATION_GAPS)).toEqual(expect.arrayContaining(links.map(([, id]) => id)))
})
