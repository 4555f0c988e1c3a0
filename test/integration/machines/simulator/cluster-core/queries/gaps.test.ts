/** Each gap is reported for one input, and not for its nearest neighbour that does not depend on it. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { SIMULATION_GAPS, type SimulationGapId } from '#api/assumptions/features'
import { FIDELITY_DOC_URL } from '#cli/dev/generate/fidelity'
import { type Cluster, createCluster } from '#machines/index'

const base = createCluster({ nodes: 1, ingress: true, images: [{ image: 'busy', cpuMillis: 200 }] })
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
const CLAIMED = 'volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]'
const script = (text: string) =>
  `image: busybox, command: [sh, -c, '${text}'], volumeMounts: [{name: v, mountPath: /v}]`
const SECRET = manifest('v1', 'Secret', 'stringData: {k: v}')
const PRIVATE_FILES = 'volumes: [{name: v, secret: {secretName: a, defaultMode: 256}}]'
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
    claim() + pod(`${CLAIMED}, securityContext: {runAsUser: 7, fsGroup: 7}`, script('touch %/f')),
  ],
  [
    'file-ownership',
    'runAsGroup',
    'fsGroup',
    SECRET + pod(`${PRIVATE_FILES}, securityContext: {runAsUser: 7, %: 7}`, script('cat /v/k')),
  ],
  ['image-file', '..data/k', 'k', SECRET + pod(PRIVATE_FILES, script('cat /v/%'))],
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

test('the fidelity page links only to assumptions that exist', () => {
  const links = [...readFileSync(FIDELITY_DOC_URL, 'utf8').matchAll(/\[`([\w-]+)`\]\(#assumptions\)/g)]
  expect(links).not.toEqual([])
  expect(Object.keys(SIMULATION_GAPS)).toEqual(expect.arrayContaining(links.map(([, id]) => id)))
})
