/** `kubectl run`, `expose` and `autoscale`, which also build an object from flags. */

import { applyJsonMergePatch } from '#api/patch/merge'
import { isJson } from '#base/encoding/json'
import type { ApiObject, Deployment, Pod, Service } from '#protocol/objects'
import { selectObjects } from '../selection.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { type Content, omitEmpty, parsePairs, requireFlag, splitPair, toIntOrString } from './arguments.ts'
import { runAttached } from './attach.ts'
import { findPodSelector } from './containers.ts'
import { generateObject } from './generators.ts'

export const runVerbs: Verbs = {
  run: {
    description:
      "Creates a pod. With `-i`, kubectl passes standard input to the container and prints its output. If you also give `--restart=Never`, kubectl exits with the container's exit code.",
    example: 'run probe --image=busybox --rm -it --restart=Never -- nslookup web',
    flags: [
      'image',
      'env',
      'labels',
      'port',
      'restart',
      'command',
      'stdin',
      'tty',
      'attach',
      'rm',
      'quiet',
      'annotations',
      'imagePullPolicy',
      'privileged',
      'overrides',
      'expose',
      'dryRun',
      'output',
    ],
    takesCommand: true,
    run: runPod,
  },
  expose: {
    description: 'Creates a Service for a workload, a pod or another Service.',
    example: 'expose deployment/web --port=80 --target-port=8080',
    flags: [
      'port',
      'targetPort',
      'protocol',
      'name',
      'type',
      'clusterIp',
      'labels',
      'ownSelector',
      'filename',
      'dryRun',
      'output',
    ],
    *run(session) {
      for (const { name, object } of yield* selectObjects(session))
        yield* generateObject(session, 'services', session.flags.name ?? name, buildService(session, object), 'exposed')
    },
  },
  autoscale: {
    description: 'Creates a HorizontalPodAutoscaler, in `autoscaling/v2`.',
    example: 'autoscale deployment/web --min=2 --max=5 --cpu-percent=80',
    flags: ['min', 'max', 'cpuPercent', 'name', 'filename', 'dryRun', 'output'],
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

const parseLabels = (text: string | undefined) => parsePairs(text?.split(','), `labels "${text}"`)

function* runPod(session: Session): Steps {
  const { stdin, tty, rm, attach = stdin, expose, port, output, dryRun = 'none' } = session.flags
  const [name, ...args] = [...session.operands, ...session.command]
  if (session.operands.length === 0 || name === undefined) throw new CommandError('NAME is required for run')
  if (tty && !stdin) throw new CommandError('-i/--stdin is required for containers with -t/--tty=true')
  if (rm && !attach) throw new CommandError('--rm should only be used for attached containers')
  if (expose && port === undefined) throw new CommandError('--port must be set when exposing a service')
  if (attach && dryRun !== 'none')
    throw new CommandError("--dry-run=[server|client] can't be used with attached containers options")
  if (attach && (output || expose)) throw toNotSimulated('kubectl run -i is not simulated with --output or --expose')
  const pod = buildPod(session, name, args)
  if (attach) return yield* runAttached(session, pod)
  if (expose) {
    const { metadata: _, ...service } = buildService(session, pod)
    yield* generateObject(session, 'services', name, service)
  }
  yield* generateObject(session, 'pods', name, { ...pod })
}

function buildPod({ flags }: Session, name: string, args: readonly string[]): Pod {
  const { stdin, tty, restart = 'Always', port, env = [], overrides = '{}' } = flags
  const container = {
    name,
    image: requireFlag(flags, 'image').at(-1),
    imagePullPolicy: flags.imagePullPolicy,
    [flags.command ? 'command' : 'args']: omitEmpty(args),
    env: omitEmpty(env.map((pair) => splitPair(pair, '--env')).map(([key, value]) => ({ name: key, value }))),
    ports: port === undefined ? undefined : [{ containerPort: port }],
    resources: {},
    ...(flags.privileged && { securityContext: { privileged: true } }),
    ...(stdin && { stdin, stdinOnce: true, tty: tty || undefined }),
  }
  const metadata = {
    name,
    labels: parseLabels(flags.labels) ?? { run: name },
    annotations: parsePairs(flags.annotations, '--annotations'),
  }
  const spec = { containers: [container], dnsPolicy: 'ClusterFirst', restartPolicy: restart }
  const pod = JSON.parse(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec, status: {} }))
  if (!isJson(overrides)) throw new CommandError('--overrides must be JSON')
  const merged = applyJsonMergePatch(pod, JSON.parse(overrides)).value as Partial<Pod> | undefined
  if (!merged?.metadata || !merged.spec?.containers?.[0])
    throw new CommandError('--overrides must leave a pod with a container')
  return merged as Pod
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
