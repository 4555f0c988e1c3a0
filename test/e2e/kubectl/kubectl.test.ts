/**
 * Runs the real kubectl v1.32 against a served cluster, to verify discovery, Tables, watches, patches and protobuf
 * bodies. The tests share one server and run in order.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { hasKubectl, KubectlSession } from '#test/support/kubectl/session'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const isKubectlInstalled = hasKubectl()
let kubectl: KubectlSession

beforeAll(async () => {
  if (isKubectlInstalled) kubectl = await KubectlSession.start('10x')
})
afterAll(() => {
  if (isKubectlInstalled) kubectl.end()
})
beforeEach((context) => skipUnlessInstalled(context, 'kubectl v1.32', isKubectlInstalled))

const WEB = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: nginx, image: 'nginx:1.27' }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
`

describe('cluster information', () => {
  test('version, api-resources and api-versions use discovery', async () => {
    expect(await kubectl.getOutput('version')).toContain('Server Version: v1.36.0')
    const resources = await kubectl.getOutput('api-resources')
    expect(resources).toMatch(/^deployments +deploy +apps\/v1 +true +Deployment$/m)
    expect(await kubectl.getOutput('api-versions')).toContain('apps/v1\n')
  })
  test('explain describes fields', async () => {
    expect(await kubectl.getOutput('explain deployment.spec.strategy')).toMatch(/enum: Recreate, RollingUpdate/)
    expect(await kubectl.getOutput('explain pod.spec.containers --recursive')).toContain('livenessProbe')
  })
  test('get lists nodes in default and wide format', async () => {
    expect(await kubectl.getOutput('get nodes')).toMatch(/^node-1 +Ready +<none> +\d+[sm]\w* +v1\.36\.0$/m)
    expect(await kubectl.getOutput('get nodes -o wide')).toMatch(
      /^node-1 .* 192\.168\.1\.1 .* containerd:\/\/1\.6\.20$/m,
    )
  })
  test('describe shows the conditions of a node', async () => {
    expect(await kubectl.getOutput('describe node node-1')).toMatch(/Ready +True .* kubelet is posting ready status/)
  })
})

describe('a custom resource', () => {
  const EXAMPLE_FOLDER = 'docs/examples/custom-resource'
  test('is served once its CRD is established', async () => {
    await kubectl.getOutput(`apply -f ${EXAMPLE_FOLDER}/definition.yaml`)
    await kubectl.getOutput('wait --for=condition=Established crd/lighthouses.coast.example --timeout=30s')
    expect(await kubectl.getOutput(`apply -f ${EXAMPLE_FOLDER}/coast.yaml`)).toContain(
      'lighthouse.coast.example/dune created',
    )
    expect(await kubectl.getOutput('get lh')).toMatch(
      /^NAME +COLOUR +PHASE +AGE\ndune +red +\d\w+\nheron +white +\d\w+$/m,
    )
    expect(await kubectl.getOutput('get lh --field-selector spec.colour=red -o name')).toBe(
      'lighthouse.coast.example/dune\n',
    )
    expect(await kubectl.getOutput('explain lh.spec.colour')).toContain('Seen from the sea.')
  })
  test('is validated against its schema', async () => {
    const { err } = await kubectl.run(`patch lh dune --type merge -p {"spec":{"colour":"blue"}}`)
    expect(err).toContain('spec.colour: Unsupported value: "blue": supported values: "red", "white", "green"')
  })
  test('is no longer served after its CRD is deleted', async () => {
    await kubectl.getOutput('delete crd lighthouses.coast.example')
    expect((await kubectl.run('get lighthouses.coast.example')).err).toMatch(
      /could not find|doesn't have a resource type/,
    )
  })
})

describe('imperative commands, which send protobuf', () => {
  test('a namespace, a ConfigMap and a Deployment are created', async () => {
    expect(await kubectl.getOutput('create namespace lab')).toBe('namespace/lab created\n')
    expect(await kubectl.getOutput('create configmap conf --from-literal=a=b -n lab')).toBe('configmap/conf created\n')
    expect(await kubectl.getOutput('get configmap conf -n lab -o jsonpath={.data.a}')).toBe('b')
    expect(await kubectl.getOutput('create deployment made --image=nginx --replicas=1 -n lab')).toContain('created')
    expect(await kubectl.getOutput('rollout status deployment/made -n lab')).toContain('successfully rolled out')
  })
  test('a namespace is deleted with its contents', async () => {
    expect(await kubectl.getOutput('delete namespace lab')).toBe('namespace "lab" deleted\n')
    expect((await kubectl.run('get namespace lab')).err).toContain('namespaces "lab" not found')
  })
})

describe('Deployment lifecycle', () => {
  test('apply creates the objects, and a second apply leaves them unchanged', async () => {
    const file = kubectl.writeFile('web.yaml', WEB)
    expect(await kubectl.getOutput(['apply', '-f', file])).toBe('deployment.apps/web created\nservice/web created\n')
    expect(await kubectl.getOutput(['apply', '-f', file])).toBe(
      'deployment.apps/web unchanged\nservice/web unchanged\n',
    )
  })
  test('an unknown field is rejected', async () => {
    const file = kubectl.writeFile('bad.yaml', WEB.replace('replicas: 2', 'replica: 2'))
    expect((await kubectl.run(['apply', '-f', file])).err).toContain(
      'strict decoding error: unknown field "spec.replica"',
    )
  })
  test('wait and rollout status return when the Deployment is available', async () => {
    expect(await kubectl.getOutput('wait --for=condition=Available deployment/web --timeout=60s')).toContain('met')
    expect(await kubectl.getOutput('rollout status deployment/web')).toContain('successfully rolled out')
  })
  test('get prints tables, YAML and JSON', async () => {
    expect(await kubectl.getOutput('get deployment web')).toMatch(/^web +2\/2 +2 +2 /m)
    expect(await kubectl.getOutput('get deployment web -o yaml')).toContain('  name: web\n')
    const { items } = JSON.parse(await kubectl.getOutput('get pods -l app=web -o json')) as {
      items: { kind: string }[]
    }
    expect(items.map(({ kind }) => kind)).toEqual(['Pod', 'Pod'])
    expect(await kubectl.getOutput('get pods -o wide')).toMatch(/10\.244\.\d+\.\d+ +node-\d/)
  })
  test('get -w streams updates during scaling', async ({ onTestFinished }) => {
    const watch = await kubectl.runInBackground('get deployment web -w', /^web /m)
    onTestFinished(() => void watch.end())
    expect(await kubectl.getOutput('scale deployment/web --replicas=4')).toBe('deployment.apps/web scaled\n')
    await expect.poll(watch.getOutput, { timeout: 60_000 }).toMatch(/^web +4\/4 +4 +4 /m)
    const lines = watch.getOutput().trim().split('\n')
    expect(lines[0]).toMatch(/^NAME +READY +UP-TO-DATE +AVAILABLE +AGE$/)
    expect(lines.filter((line) => line.startsWith('NAME'))).toHaveLength(1)
    expect(lines.at(-1)).toMatch(/^web +4\/4 +4 +4 /)
  })
  test('set image starts a rollout, history lists it and undo reverts it', async () => {
    expect(await kubectl.getOutput('set image deployment/web nginx=nginx:1.28')).toContain('image updated')
    expect(await kubectl.getOutput('rollout status deployment/web')).toContain('successfully rolled out')
    expect(await kubectl.getOutput('rollout history deployment/web')).toMatch(/^1 .*\n2 /m)
    expect(await kubectl.getOutput('rollout undo deployment/web')).toBe('deployment.apps/web rolled back\n')
    expect(await kubectl.getOutput('rollout status deployment/web')).toContain('successfully rolled out')
    const image = 'get deployment web -o jsonpath={.spec.template.spec.containers[0].image}'
    expect(await kubectl.getOutput(image)).toBe('nginx:1.27')
  })
  test('label and annotate patch the Deployment', async () => {
    expect(await kubectl.getOutput('label deployment/web tier=front')).toContain('labeled')
    expect(await kubectl.getOutput('annotate deployment/web note=hello')).toContain('annotated')
    expect(await kubectl.getOutput('get deployments -l tier=front -o name')).toBe('deployment.apps/web\n')
  })
  test('describe and get events show Events', async () => {
    expect(await kubectl.getOutput('describe deployment web')).toMatch(
      /Normal +ScalingReplicaSet .* Scaled up replica set/,
    )
    expect(await kubectl.getOutput('describe pods -l app=web')).toMatch(/Normal +Started .* Container started/)
    expect(await kubectl.getOutput('get events')).toMatch(/Successfully assigned default\/web-/)
    expect(await kubectl.getOutput('events')).toContain('ScalingReplicaSet')
  })
})

describe('logs', () => {
  test('are read, and followed until the container ends', async () => {
    const shell = ['--', 'sh', '-c', 'echo one; sleep 100; echo two']
    await kubectl.getOutput(['run', 'talker', '--image=busybox', '--restart=Never', ...shell])
    await kubectl.getOutput('wait --for=condition=Ready pod/talker --timeout=60s')
    // Pausing keeps the container from writing its second line, however slow kubectl is.
    kubectl.server.live.speed = 'paused'
    expect(await kubectl.getOutput('logs talker')).toBe('one\n')
    kubectl.server.live.speed = { times: 100 }
    expect(await kubectl.getOutput('logs -f talker')).toBe('one\ntwo\n')
    kubectl.server.live.speed = { times: 10 }
    expect(await kubectl.getOutput('logs talker --tail=1 --timestamps')).toMatch(/^20\S+Z two\n$/)
  })
  test('of an unknown container are rejected', async () => {
    expect((await kubectl.run('logs talker -c missing')).err).toContain('container missing is not valid for pod talker')
  })
})

describe('a container', () => {
  test('returns the output and exit code of exec commands', async () => {
    await kubectl.getOutput(['run', 'box', '--image=busybox', '--env=A=hello', '--', 'sleep', '1d'])
    await kubectl.getOutput('wait --for=condition=Ready pod/box --timeout=60s')
    expect(await kubectl.getOutput('exec box -- env')).toContain('A=hello\n')
    const failing = await kubectl.run(['exec', 'box', '--', 'sh', '-c', 'echo out; echo err >&2; exit 3'])
    expect(failing).toEqual({ code: 3, out: 'out\n', err: 'err\ncommand terminated with exit code 3\n' })
    expect((await kubectl.run('exec box -- nonsense')).err).toContain('executable file not found in $PATH')
    expect(await kubectl.run('exec -i box -- cat', 60_000, { input: 'hello' })).toMatchObject({ out: 'hello' })
    const script = 'cd /tmp\npwd\nexit 4\n'
    expect(await kubectl.run('exec -i box -- sh', 60_000, { input: script })).toMatchObject({ code: 4, out: '/tmp\n' })
    expect((await kubectl.run('exec missing -- ls')).err).toContain('pods "missing" not found')
  })
  test('supports kubectl cp in both directions', async () => {
    const files = { 'kept/greeting': 'grüße\n', 'kept/below/numbers': '1\n2\n' }
    for (const [name, text] of Object.entries(files)) kubectl.writeFile(name, text)
    await kubectl.run('cp kept box:/tmp/', 60_000, { cwd: kubectl.folder })
    expect(await kubectl.getOutput('exec box -- cat /tmp/kept/greeting')).toBe('grüße\n')
    await kubectl.run('cp box:/tmp/kept back', 60_000, { cwd: kubectl.folder })
    for (const [name, text] of Object.entries(files))
      expect(readFileSync(join(kubectl.folder, name.replace('kept', 'back')), 'utf8')).toBe(text)
  })
  test('provides an interactive shell through exec -it', async () => {
    skipOnWindows('the `script` program')
    const { code, out } = await kubectl.runInTerminal('kubectl exec -it box -- sh', [
      ['/ # ', 'cd /tmp\r'],
      ['/tmp # ', 'echo $A in $(pwd)\r'],
      ['/tmp # ', 'sleep 1d\r'],
      ['sleep 1d\r\n', '\u0003'],
      ['/tmp # ', 'exit 5\r'],
    ])
    expect(out).toContain('hello in /tmp\r\n/tmp # sleep 1d\r\n^C\r\n')
    expect(code).toBe(5)
  })
  test('attaches the terminal to its main process with run -it', async () => {
    skipOnWindows('the `script` program')
    const { code, out } = await kubectl.runInTerminal('kubectl run -it --rm me --image=busybox --restart=Never -- sh', [
      ['try pressing enter', '\r'],
      ['/ # ', 'echo made by $HOSTNAME\r'],
      ['made by me\r\n/ # ', 'exit\r'],
    ])
    expect(out).toContain('\r\nmade by me\r\n/ # exit\r\n')
    expect(out).toContain('pod "me" deleted')
    expect(code).toBe(0)
  })
  test.each([
    ['echo hi; exit 3\n', 3],
    ['echo hi', 0],
  ])('pipes %j to its main process with run -i', async (input, code) => {
    const command = `run piped-${code} -i --rm --quiet --image=busybox --restart=Never -- sh`
    expect(await kubectl.run(command, undefined, { input })).toMatchObject({ code, out: 'hi\n' })
  })
  test('reports a missing path and a missing warning as assumptions', async () => {
    expect((await kubectl.run('get --raw /metrics?a=b')).code).toBe(1)
    await kubectl.getOutput(['patch', 'ns/default', '--type=json', '-p', '[{"op":"add","path":"/typo","value":1}]'])
    expect(kubectl.cluster.assumptions.map(({ feature }) => feature)).toEqual(
      expect.arrayContaining(['api-path', 'api-warning']),
    )
  })
  test('serves requests through the API server proxy and port-forward', async () => {
    await kubectl.getOutput('run site --image=nginx --port=80 --expose')
    await kubectl.getOutput('wait --for=condition=Ready pod/site --timeout=60s')
    await kubectl.getOutput(['wait', '--for=jsonpath={.subsets}', 'endpoints/site', '--timeout=60s'])
    const proxied = (target: string) => kubectl.run(`get --raw /api/v1/namespaces/default/${target}/proxy/`)
    const page = expect.stringContaining('Welcome to nginx!')
    expect(await proxied('services/site:80')).toMatchObject({ code: 0, out: page })
    expect((await proxied('pods/site:81')).err).toMatch(/dial tcp \S+:81: connect: connection refused/)
    const { match, end } = await kubectl.runInBackground('port-forward svc/site :80', /127\.0\.0\.1:(\d+) -> 80/)
    const responses = [1, 2].map(async () => (await fetch(`http://127.0.0.1:${match[1]}/`)).text())
    expect(await Promise.all(responses)).toEqual([page, page])
    end()
    const closedPortForward = await kubectl.runInBackground('port-forward pod/site :81', /127\.0\.0\.1:(\d+) -> 81/)
    await expect(fetch(`http://127.0.0.1:${closedPortForward.match[1]}/`)).rejects.toThrow()
    closedPortForward.end()
  })
  test('can be debugged with an ephemeral container', async () => {
    const debugArgs = ['debug', 'box', '--image=busybox', '--container=dbg', '--attach=false', '--profile=general']
    await kubectl.getOutput([...debugArgs, '--', 'sh', '-c', 'echo hi'])
    await kubectl.getOutput([
      'wait',
      '--for=jsonpath={.status.ephemeralContainerStatuses[0].state.terminated}',
      'pod/box',
    ])
    expect(await kubectl.getOutput('logs box -c dbg')).toBe('hi\n')
  })
})

describe('nodes', () => {
  test('can be cordoned, drained and uncordoned', async () => {
    expect(await kubectl.getOutput('cordon node-1')).toBe('node/node-1 cordoned\n')
    expect(await kubectl.getOutput('get nodes')).toMatch(/^node-1 +Ready,SchedulingDisabled /m)
    expect(await kubectl.getOutput('drain node-2 --ignore-daemonsets --force')).toMatch(/node\/node-2 drained\n$/)
    const remainingPods = await kubectl.getOutput(
      'get pods -o name --field-selector spec.nodeName=node-2,status.phase=Running',
    )
    expect(remainingPods).toBe('')
    expect(await kubectl.getOutput('uncordon node-1')).toBe('node/node-1 uncordoned\n')
  })
})

describe('a PodDisruptionBudget', () => {
  const firstPodNodeQuery = '-l app=guarded -o jsonpath={.items[0].spec.nodeName}'
  test('shows its allowed disruptions in get and describe', async () => {
    await kubectl.getOutput('create deployment guarded --image=nginx:1.27')
    expect(await kubectl.getOutput('create pdb guarded --selector=app=guarded --min-available=1')).toBe(
      'poddisruptionbudget.policy/guarded created\n',
    )
    await kubectl.getOutput('wait --for=condition=Available deployment/guarded --timeout=60s')
    expect(await kubectl.getOutput('get pdb')).toMatch(
      /^NAME +MIN AVAILABLE +MAX UNAVAILABLE +ALLOWED DISRUPTIONS +AGE\nguarded +1 +N\/A +0 +\d\w+\n$/,
    )
    const described = await kubectl.getOutput('describe pdb guarded')
    expect(described).toMatch(/^Min available: +1\nSelector: +app=guarded\nStatus:\n/m)
    expect(described).toMatch(/Allowed disruptions: +0\n +Current: +1\n +Desired: +1\n +Total: +1\n/)
  })
  test('blocks a drain, which retries every five seconds until another replica is available', async () => {
    const node = await kubectl.getOutput(`get pods ${firstPodNodeQuery}`)
    let printed = ''
    const onStderr = (text: string): void => void (printed += text)
    const draining = kubectl.run(`drain ${node} --ignore-daemonsets --force --pod-selector=app=guarded`, undefined, {
      onStderr,
    })
    await expect.poll(() => printed, { timeout: 50_000 }).toContain('will retry')
    await kubectl.getOutput('scale deployment/guarded --replicas=2')
    const { code, out, err } = await draining
    expect(code).toBe(0)
    expect(err).toMatch(
      /^error when evicting pods\/"guarded-\S+" -n "default" \(will retry after 5s\): Cannot evict pod as it would violate the pod's disruption budget\.$/m,
    )
    expect(out.match(/^evicting pod default\/guarded-/gm)).toHaveLength([...err.matchAll(/will retry/g)].length + 1)
    expect(out).toMatch(/^pod\/guarded-\S+ evicted\nnode\/\S+ drained\n$/m)
    await kubectl.getOutput(`uncordon ${node}`)
  })
})

describe('deletion', () => {
  test('delete waits until the Deployment is removed', async () => {
    expect(await kubectl.getOutput('delete deployment web')).toBe('deployment.apps "web" deleted\n')
    expect(await kubectl.getOutput('wait --for=delete pod -l app=web --timeout=60s')).toBeDefined()
    expect((await kubectl.run('get deployment web')).err).toBe(
      'Error from server (NotFound): deployments.apps "web" not found\n',
    )
  })
})
