/** `kubectl run`, `expose` and `autoscale`, which also build an object from flags. */
import type { ApiObject, Deployment, Pod, Service } from '#protocol/objects'
import { selectObjects } from '../selection.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { findPodSelector, printLog, toPodFields } from './containers.ts'
import { type Content, generateObject, omitEmpty, requireFlag, splitPair, toIntOrString } from './generators.ts'

export const runVerbs: Verbs = {
  run: {
    description:
      "Creates a pod. With `-i` and `--restart=Never`, it prints the container's output and exits with its exit code.",
    example: 'run probe --image=busybox --rm -it --restart=Never -- nslookup web',
    flags: ['image', 'env', 'labels', 'port', 'restart', 'command', 'stdin', 'tty', 'rm', 'quiet', 'dryRun', 'output'],
    takesCommand: true,
    run: runPod,
  },
  expose: {
    description: 'Creates a Service for a workload, a pod or another Service.',
    example: 'expose deployment/web --port=80 --target-port=8080',
    flags: ['port', 'targetPort', 'protocol', 'name', 'type', 'clusterIp', 'labels', 'ownSelector', 'dryRun', 'output'],
    *run(session) {
      for (const { name, object } of yield* selectObjects(session))
        yield* generateObject(session, 'services', session.flags.name ?? name, buildService(session, object), 'exposed')
    },
  },
  autoscale: {
    description: 'Creates a HorizontalPodAutoscaler, in `autoscaling/v2`.',
    example: 'autoscale deployment/web --min=2 --max=5 --cpu-percent=80',
    flags: ['min', 'max', 'cpuPercent', 'name', 'dryRun', 'output'],
    *run(session) {
      const { min, cpuPercent } = session.flags
      const maxReplicas = requireFlag(session.flags, 'max')
      const target = { type: 'Utilization', averageUtilization: cpuPercent }
      const metrics = cpuPercent === undefined ? undefined : [{ type: 'Resource', resource: { name: 'cpu', target } }]
      for (const { info, name } of yield* selectObjects(session)) {
        if (!info.subresources.includes('scale')) throw new CommandError(`cannot autoscale a ${info.kind}`)
        const scaleTargetRef = { apiVersion: info.apiVersion, kind: info.kind, name }
        const spec = { scaleTargetRef, minReplicas: min, maxReplicas, metrics }
        yield* generateObject(session, 'hpa', session.flags.name ?? name, { spec }, 'autoscaled')
      }
    },
  },
}

const parseLabels = (text: string | undefined) =>
  text === undefined ? undefined : Object.fromEntries(text.split(',').map((pair) => splitPair(pair, `label "${pair}"`)))

function* runPod(session: Session): Steps {
  const { stdin, tty, rm, restart = 'Always', port, env = [], labels, command, dryRun = 'none' } = session.flags
  const [name, ...args] = [...session.operands, ...session.command]
  if (session.operands.length === 0 || name === undefined) throw new CommandError('NAME is required for run')
  if (tty && !stdin) throw new CommandError('-i/--stdin is required for containers with -t/--tty=true')
  if (rm && !stdin) throw new CommandError('--rm should only be used for attached containers')
  if (stdin && dryRun !== 'none')
    throw new CommandError("--dry-run=[server|client] can't be used with attached containers options")
  if (stdin && (restart !== 'Never' || session.readFile('-') !== '' || session.flags.output))
    throw toNotSimulated('kubectl run -i is simulated only with --restart=Never, and without input or --output')
  // The container gets no open stdin, since the input has ended when kubectl attaches.
  const container = {
    name,
    image: requireFlag(session.flags, 'image').at(-1),
    [command ? 'command' : 'args']: omitEmpty(args),
    env: omitEmpty(env.map((pair) => splitPair(pair, '--env')).map(([key, value]) => ({ name: key, value }))),
    ports: port === undefined ? undefined : [{ containerPort: port }],
    resources: {},
  }
  const spec = { containers: [container], dnsPolicy: 'ClusterFirst', restartPolicy: restart }
  const content = { metadata: { labels: parseLabels(labels) ?? { run: name } }, spec, status: {} }
  if (stdin) yield* runAttached(session, name, content)
  else yield* generateObject(session, 'pods', name, content)
}

/** Prints the log of the finished container in place of attaching to it, as kubectl does for one that ends quickly. */
function* runAttached(session: Session, name: string, content: Content): Steps {
  const { namespace, flags } = session
  const body = { apiVersion: 'v1', kind: 'Pod', ...content, metadata: { ...content.metadata, name } }
  const created = yield* session.request({ verb: 'create', resource: 'pods', namespace, name, body })
  const fields = toPodFields(created.object as Pod)
  const until = { for: 'jsonpath', path: '.status.containerStatuses[0].state.terminated.exitCode' } as const
  if (!(yield* session.runFlow({ command: 'wait', ...fields, until }))) return
  const pod = (yield* session.request({ verb: 'get', ...fields })).object as Pod
  yield* printLog(session, pod, name)
  if (flags.rm) {
    // kubectl waits for the pod's final phase, in which the API server grants no grace period.
    yield* session.request({ verb: 'delete', ...fields, options: { gracePeriodSeconds: 0 } })
    if (!flags.quiet) session.write(`pod "${name}" deleted\n`)
  }
  const { exitCode = 0, reason } = pod.status?.containerStatuses?.[0]?.state?.terminated ?? {}
  const message = `pod ${namespace}/${name} terminated (${reason})`
  if (exitCode !== 0) throw new CommandError({ reason: 'NonZeroExitCode', message }, exitCode)
}

function buildService({ flags }: Session, object: ApiObject): Content {
  const { kind, metadata } = object
  if (!['Pod', 'Service', 'Deployment', 'ReplicaSet', 'ReplicationController'].includes(kind))
    throw new CommandError(`cannot expose a ${kind}`)
  const own = kind === 'Pod' ? { matchLabels: metadata.labels } : findPodSelector(object)
  const selector = parseLabels(flags.ownSelector) ?? (own && 'matchExpressions' in own ? undefined : own?.matchLabels)
  if (selector === undefined) throw new CommandError("couldn't retrieve selectors via --selector flag or introspection")
  const declared = listPorts(object)
  const exposed = flags.port === undefined ? declared : [declared.find(({ port }) => port === flags.port) ?? {}]
  if (exposed.length === 0 && flags.clusterIp !== 'None')
    throw new CommandError("couldn't find port via --port flag or introspection")
  const ports = exposed.map(({ port = flags.port, protocol = 'TCP' }, i) => ({
    name: exposed.length > 1 ? `port-${i + 1}` : undefined,
    port,
    protocol: flags.protocol ?? protocol,
    targetPort: toIntOrString(flags.targetPort) ?? port,
  }))
  return {
    metadata: { labels: parseLabels(flags.labels) ?? metadata.labels },
    spec: { selector, ports: omitEmpty(ports), type: flags.type, clusterIP: flags.clusterIp },
    status: { loadBalancer: {} },
  }
}

function listPorts(object: ApiObject): readonly { readonly port?: number; readonly protocol?: string }[] {
  if (object.kind === 'Service') return (object as Service).spec?.ports ?? []
  const spec = object.kind === 'Pod' ? (object as Pod).spec : (object as Deployment).spec.template.spec
  const ports = spec?.containers.flatMap((container) => container.ports ?? []) ?? []
  return ports.map(({ containerPort, protocol = 'TCP' }) => ({ port: containerPort, protocol }))
}
