import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { describeBlockers } from '#runtime/cluster/waits/readiness'
import { createSingleNodeCluster, getPodStatus, makeSleepingPod } from './helpers.ts'

const pod = (container: string, spec = '', behaviour = '', name = 'a') => `
apiVersion: v1
kind: Pod
metadata: {name: ${name}, labels: {app: ${name}}, annotations: {orrery.dev/behaviour: "${behaviour}"}}
spec: {containers: [{name: c, ${container}}], ${spec}}
---`
const once = (container: string, behaviour = '') => pod(container, 'restartPolicy: Never', behaviour)
const sh = (image: string, script: string) => `image: ${image}, command: [sh, -c, '${script}']`
const probe = (port: number) => `readinessProbe: {httpGet: {port: ${port}}, periodSeconds: 1}`
const execProbe = (script: string) => `readinessProbe: {exec: {command: [sh, -c, '${script}']}, periodSeconds: 1}`
const postStart = (command: string) => `image: app, lifecycle: {postStart: {exec: {command: ${command}}}}`
const PORT = 'ports: [{containerPort: 8080}]'
const LOOPBACK_PROBED = `image: app, ${PORT}, readinessProbe: {httpGet: {host: 127.0.0.1, port: 81}}`
const DASHED_VARIABLE = 'env: [{name: log-level, value: debug}]'
const printDashed = (image: string, shell = 'sh') =>
  once(`image: ${image}, command: [${shell}, -c, 'printenv log-level'], ${DASHED_VARIABLE}`)
const NON_ROOT = 'securityContext: {runAsNonRoot: true}'
const MOUNT = 'volumeMounts: [{name: v, mountPath: /v}]'
const afterInit = (init: string, script: string) =>
  pod(
    `${sh('busybox', script)}, ${MOUNT}`,
    `restartPolicy: Never, volumes: [{name: v}], initContainers: [{name: i, ${init}, ${MOUNT}}]`,
  )
const nginxOn8080 = (container = '', spec = '') =>
  pod(`image: nginx:1-alpine, ${PORT}, ${probe(8080)}, ${container}`, spec)
const nginxWith = (mount: string, container = '') => `
{apiVersion: v1, kind: ConfigMap, metadata: {name: v}, data: {a: ''}}
---${nginxOn8080(`volumeMounts: [{name: v, mountPath: ${mount}}], ${container}`, 'volumes: [{name: v, configMap: {name: v}}]')}`
const nginxListening = (port: number) =>
  nginxWith('/etc/nginx/conf.d').replace("{a: ''}", `{a.conf: 'server { listen ${port}; }'}`)
const TEMPLATE_FOLDER = 'env: [{name: NGINX_ENVSUBST_TEMPLATE_DIR, value: /own}]'
const SLEEP_HOOK = 'lifecycle: {postStart: {sleep: {seconds: 1}}}'
const SIDECAR = 'initContainers: [{name: b, image: redis, restartPolicy: Always}]'
const service = (port: number) => `
{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {selector: {app: a}, ports: [{port: ${port}}]}}`

function deploy(manifest: string, cluster = createSingleNodeCluster()): Cluster {
  cluster.apply(manifest)
  cluster.run('25s')
  return cluster
}
function getOutcome(cluster: Cluster): string {
  const { state, ready } = getPodStatus(cluster, 'a').containerStatuses?.[0] ?? {}
  if (state?.terminated !== undefined) return `exit ${state.terminated.exitCode}`
  return state?.waiting?.reason ?? (ready ? 'ready' : 'unready')
}

test.each([
  ['an unknown program in a run-once pod', once('image: app'), 'exit 0', 'unknown-image'],
  ['an image from a .test registry', pod('image: registry.test/shop/api:1'), 'ready', 'unknown-image'],
  ['a missing image from a .test registry', pod('image: registry.test/missing/api:1'), 'ImagePullBackOff', ''],
  ['a NUL byte in a variable', once('image: app, env: [{name: KEY, value: "a\\0b"}]'), 'exit 128', ''],
  [
    'a variable that is not UTF-8',
    `${once(`${sh('busybox', 'true')}, envFrom: [{secretRef: {name: s}}]`)}
{apiVersion: v1, kind: Secret, metadata: {name: s}, data: {KEY: /w==}}`,
    'exit 0',
    'process-environment',
  ],
  [
    'a memory limit in millibytes',
    once(`${sh('busybox', 'true')}, resources: {limits: {memory: 256m}}`),
    'exit 128',
    '',
  ],
  ['a small memory limit', once(`${sh('busybox', 'true')}, resources: {limits: {memory: 256Ki}}`), 'exit 0', ''],
  ['a dashed variable in BusyBox', printDashed('busybox'), 'exit 0', ''],
  ['a dashed variable in Alpine', printDashed('alpine'), 'exit 0', ''],
  ['a dashed variable in dash', printDashed('debian'), 'exit 1', ''],
  ['a dashed variable in Bash', printDashed('app', 'bash'), 'exit 0', ''],
  ['a dashed variable in an unknown shell', printDashed('app'), 'exit 0', 'tool-variant'],
  ['a dashed variable that nothing reads', once(`${sh('app', 'printenv HOME')}, ${DASHED_VARIABLE}`), 'exit 0', ''],
  ['a client on a server image', once('image: redis, args: [redis-cli, ping]'), 'exit 0', 'unknown-program'],
  ['an unknown program in postStart', pod(postStart('[/opt/register.sh]')), 'ready', 'unknown-image unknown-program'],
  [
    'an unknown program in a postStart script',
    pod(postStart('[sh, -ec, register]')),
    'ready',
    'unknown-image unknown-program',
  ],
  ['a port that is no number', once(sh('busybox:1.36', 'nc -z db abc')), 'exit 1', ''],
  ['a port from an unset variable', once(sh('busybox:1.36', 'nc -z db $PORT')), 'exit 1', ''],
  ['a port that the image may set', once(sh('app', 'curl http://localhost:$PORT/')), 'exit 0', 'shell-syntax'],
  ['a port from a placeholder', once(sh('busybox', 'nc -z db placeholder')), 'exit 0', 'shell-syntax'],
  ['a duration that is no number', once(sh('busybox', 'sleep abc')), 'exit 1', ''],
  ['a duration from a placeholder', once(sh('busybox', 'sleep placeholder')), 'exit 0', 'shell-syntax'],
  ['a time limit that the image may set', once(sh('app', 'timeout "$LIMIT" true')), 'exit 0', 'shell-syntax'],
  ['a server in a run-once pod', once('image: redis'), 'ready', ''],
  ['exitAfter: never', once('image: app', 'exitAfter: never'), 'ready', ''],
  ['cat with an open stdin', once('image: busybox, args: [cat], stdin: true'), 'exit 0', 'main-process-stdin'],
  [
    'read with an open stdin',
    once(`${sh('busybox', 'cat </dev/null; read a')}, stdin: true`),
    'exit 1',
    'main-process-stdin',
  ],
  ['an unused stdin', once(`${sh('busybox', 'echo a | cat; cat </dev/null')}, stdin: true`), 'exit 0', ''],
  ['exitCode alone', once('image: app', 'exitCode: 3'), 'exit 3', ''],
  ['a script with declared usage', once(sh('busybox', 'exit 7'), 'memory: 1Mi'), 'exit 7', ''],
  ['an invalid annotation', pod('image: nginx', '', 'readyAfter: soon'), 'ready', 'invalid-profile'],
  ['a database without a password', pod('image: mysql'), 'ready', 'database-password'],
  ['a database with a password', pod('image: postgres, env: [{ name: POSTGRES_PASSWORD, value: a }]'), 'ready', ''],
  ['an unknown user', pod('image: app', NON_ROOT), 'ready', 'unknown-image image-user'],
  ['a root image', pod('image: nginx', NON_ROOT), 'CreateContainerConfigError', ''],
  ['an annotated root user', pod('image: app', NON_ROOT, 'user: 0'), 'CreateContainerConfigError', ''],
  ['unprivileged nginx', pod(`image: nginxinc/nginx-unprivileged, ${probe(8080)}`, NON_ROOT), 'ready', ''],
  ['a declared port of a server', pod(`image: mongo, ${PORT}, ${probe(8080)}`), 'ready', ''],
  ['a declared port of plain nginx', nginxOn8080(), 'unready', 'web-server-port'],
  ['a declared port of nginx with its pages mounted', nginxWith('/usr/share/nginx/html'), 'unready', 'web-server-port'],
  ['a declared port of nginx with a configuration', nginxWith('/etc/nginx/conf.d'), 'ready', ''],
  ['a declared port of nginx that its configuration has', nginxListening(8080), 'ready', ''],
  ['a declared port of nginx that its configuration lacks', nginxListening(81), 'unready', ''],
  ['a declared port of nginx with one file', nginxWith('/etc/nginx/nginx.conf, subPath: a'), 'ready', ''],
  ['a declared port of nginx with templates', nginxWith('/etc/nginx/templates'), 'ready', ''],
  ['a declared port of nginx with templates elsewhere', nginxWith('/own', TEMPLATE_FOLDER), 'ready', ''],
  ['a declared port of nginx with other arguments', nginxOn8080('args: [nginx, -c, /own.conf]'), 'ready', ''],
  ['a declared port of nginx with a postStart hook', nginxOn8080(SLEEP_HOOK), 'ready', 'web-server-port'],
  ['a declared port of nginx with a sidecar', nginxOn8080('', SIDECAR), 'ready', 'web-server-port'],
  ['an undeclared port of a server', pod(`image: nginx, ${probe(8080)}`), 'unready', 'undeclared-port'],
  ['an undeclared probe port', pod(`image: app, ${PORT}, ${probe(8008)}`), 'ready', 'unknown-image undeclared-port'],
  ['no declared ports', pod(`image: team/nginx, ${probe(8008)}`) + service(81), 'ready', 'unknown-image'],
  ['an undeclared Service port', pod(`image: app, ${PORT}`) + service(81), 'ready', 'unknown-image undeclared-port'],
  ['a declared Service port', pod(`image: app, ${PORT}`) + service(8080), 'ready', 'unknown-image'],
  ['a port outside the profile', pod(`image: app, ${PORT}, ${probe(8080)}`, '', 'serves: 81'), 'unready', ''],
  ['a wrapped server', pod(`${sh('app', 'exec /server')}, ${probe(8080)}`), 'ready', 'unknown-program'],
  ['a step before exec', pod(`${sh('app', 'migrate && exec sleep 99')}, ${probe(80)}`), 'unready', 'unknown-program'],
  ['a branch on an unknown program', once(sh('app', 'if broken; then exit 1; fi')), 'exit 0', 'unknown-program'],
  [
    'a probe during start-up',
    pod(`image: app, ${execProbe('check')}`, '', 'readyAfter: 1m'),
    'unready',
    'unknown-program',
  ],
  ['a probe of a missing Service', pod(`image: app, ${execProbe('curl -f http://none/')}`), 'unready', 'unknown-image'],
  [
    'a file that the program writes',
    pod(`image: app, ${execProbe('cat /tmp/ok')}`),
    'ready',
    'unknown-image image-file',
  ],
  ['a file that nothing writes', pod(`image: nginx, ${execProbe('cat /tmp/ok')}`), 'unready', ''],
  ['a deleted file', once(sh('app', 'rm /app/x; cat /app/x')), 'exit 1', 'tool-variant image-file'],
  ['image files', once(sh('app', 'cat /app/x && echo > /app/y')), 'exit 0', 'image-file'],
  ['a failure after reading an image file', once(sh('app', 'cat /app/x; exit 3')), 'exit 3', 'image-file'],
  [
    'a file copied from an image',
    afterInit('image: nginx, command: [cp, /etc/x, /v/]', 'cat /v/x'),
    'exit 0',
    'image-file',
  ],
  ['a file from an unknown program', afterInit('image: app', 'cat /v/x'), 'exit 0', 'unknown-image image-file'],
  [
    'a copied directory',
    afterInit(sh('busybox', 'mkdir d; touch d/x y; cp -r d y /v; cp -R d /v/new/'), 'cat /v/d/x /v/y /v/new/x'),
    'exit 0',
    '',
  ],
  [
    'a file of the node',
    pod(`${sh('busybox', 'cat /v/x')}, ${MOUNT}`, 'restartPolicy: Never, volumes: [{name: v, hostPath: {path: /etc}}]'),
    'exit 0',
    'image-file',
  ],
  ['a subcommand named like a tool', once('image: app, args: [test]'), 'exit 0', 'unknown-image'],
  ["a command from the image's environment", pod(sh('app', 'exec $APP')), 'ready', 'unknown-program'],
  [
    'an endless tool that does not listen',
    pod(`${sh('busybox', 'ping db')}, ${probe(80)}`),
    'unready',
    'network-client',
  ],
  [
    'a loopback probe on the host network',
    pod(LOOPBACK_PROBED, 'hostNetwork: true'),
    'ready',
    'unknown-image undeclared-port',
  ],
  ['a loopback probe on the pod network', pod(LOOPBACK_PROBED), 'unready', 'unknown-image'],
  ['an empty volume', afterInit(sh('app', 'true'), 'cat /v/x'), 'exit 1', ''],
  ['a missing script on a base image', once('image: busybox, command: [sh, /run.sh]'), 'exit 2', 'base-image'],
  ['a rejected object', pod('image: nginx', '', 'creates: secret/-'), 'ready', 'invalid-profile'],
])('%s', (_, manifest, outcome, features) => {
  const cluster = deploy(manifest)
  const reported = new Set(cluster.assumptions.map(({ feature }) => feature))
  expect([getOutcome(cluster), [...reported].join(' ')]).toEqual([outcome, features])
})

test('a pod waits for the Secret that another program creates', () => {
  const cluster = deploy(pod('image: app, env: [{name: K, valueFrom: {secretKeyRef: {name: tls, key: b}}}]'))
  expect(describeBlockers(cluster, cluster.get('pods', { namespace: 'default' })).join()).toContain('`creates`')
  deploy(pod('image: app', 'restartPolicy: Never', 'creates: secret/tls/a secret/tls/b', 'setup'), cluster)
  expect(getOutcome(cluster)).toBe('ready')
})

test("a profile takes precedence over a script's ports and shutdown", () => {
  const images = [{ image: 'busybox', serves: [{ port: 81 }], termAfter: '5s' }]
  const cluster = deploy(pod(`${sh('busybox:1', 'sleep 999')}, ${probe(81)}`), createCluster({ nodes: 1, images }))
  expect(getOutcome(cluster)).toBe('ready')
  cluster.kubectl.request({ verb: 'delete', resource: 'pods', namespace: 'default', name: 'a' })
  cluster.run('4s')
  expect(cluster.get('pods')).toHaveLength(1)
  cluster.run('5s')
  expect(cluster.get('pods')).toEqual([])
})

test.each([
  [{ image: 'a', readyAfter: 'soon' }, 'images[0].readyAfter: expected'],
  [{ image: 'a', ports: [80] }, 'images[0].ports: unknown field'],
  [{}, 'images[0].image: is required'],
])('rejects the profile %j', (profile, message) => {
  expect(() => createCluster({ images: [profile as never] })).toThrow(message)
})

test('the kubelet kills a pod whose name was reused while it was down', () => {
  const cluster = deploy(pod('image: nginx'))
  const oldUrl = `http://${getPodStatus(cluster, 'a').podIP}`
  cluster.faults.stop('kubelet/node-1')
  cluster.kubectl.request({
    verb: 'delete',
    resource: 'pods',
    namespace: 'default',
    name: 'a',
    options: { gracePeriodSeconds: 0 },
  })
  cluster.apply(makeSleepingPod('a'))
  cluster.run('2s')
  expect(cluster.request(oldUrl).status).toBe(200)
  cluster.faults.start('kubelet/node-1')
  cluster.run('30s')
  expect(getOutcome(cluster)).toBe('ready')
  expect(cluster.request(oldUrl).status).not.toBe(200)
})

test('creates fills the missing and empty keys of an object that exists, and keeps the others', () => {
  const cluster = deploy('{apiVersion: v1, kind: Secret, metadata: {name: tls}, stringData: {kept: a, empty: ""}}')
  const creates = 'creates: secret/tls/kept secret/tls/empty secret/tls/missing'
  deploy(pod('image: app', '', creates), cluster)
  const placeholder = btoa('placeholder')
  expect(cluster.get('secret', 'tls')?.data).toEqual({ kept: btoa('a'), empty: placeholder, missing: placeholder })
})
