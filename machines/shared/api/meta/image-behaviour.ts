/**
 * What a user says about the containers of an image, in an entry of the option `images` or in the annotation
 * `orrery.dev/behaviour`. Both are checked against this schema. `image-profile.ts` converts them for the simulation.
 */

import * as v from 'valibot'
import { toMilliseconds } from '#actor-model/contract'
import { wideDurationSchema as durationSchema } from '#actor-model/options/parse'
import { parseServiceUrl, splitServiceUrl } from '#base/net/service-url'
import {
  booleanSchema,
  closedObject,
  expecting,
  listOf,
  mapOf,
  oneOf,
  openObject,
  stringOf,
  stringOr,
  stringSchema,
  wholeNumber,
} from '#base/schema'
import type { ApiObject } from '#protocol/objects'
import type { ProgramReference } from '#protocol/program'
import { toProgramReference } from '#protocol/program-registry'
import { DEPENDENCY_VARIABLE, IMAGE_PULL_OUTCOMES } from '#protocol/workload'
import { cpuSchema, sizeSchema } from './quantity-schema.ts'

const exitCodeSchema = wholeNumber(0, 255)
const httpStatusSchema = wholeNumber(100, 599)

const logEntrySchema = closedObject({
  /** The time since the container started. */
  after: durationSchema,
  /** The raw output; complete lines end in a newline. */
  text: stringSchema,
  /** Default `'stdout'`. */
  stream: v.exactOptional(oneOf(['stdout', 'stderr'])),
})

const servedPortSchema = closedObject({
  /** The port number. */
  port: wholeNumber(1, 65_535),
  /** The HTTP status of the paths that `paths` does not list. Default 200. */
  status: v.exactOptional(httpStatusSchema),
  /** HTTP statuses by path, such as `{ '/healthz': 503 }`. */
  paths: v.exactOptional(
    mapOf(
      httpStatusSchema,
      stringOf('a path such as "/healthz"', (path) => path.startsWith('/')),
    ),
  ),
})

const healthChangeSchema = closedObject({
  /** The time since the container started. */
  after: durationSchema,
  /**
   * The container's health from then on. A `failing` container answers with HTTP 500, exit code 1 or gRPC's
   * NOT_SERVING. An `unresponsive` container accepts connections but never responds.
   */
  is: oneOf(['healthy', 'failing', 'unresponsive', 'connection-refused']),
})

const createdObjectSchema = openObject<ApiObject & Readonly<Record<string, unknown>>>({
  apiVersion: stringOf('an API version such as "v1"'),
  kind: stringOf('a kind such as "Secret"'),
  metadata: openObject({ name: stringOf('a name'), namespace: v.optional(stringSchema) }),
})

/** A URL with variables can be parsed only in its container. The message does not quote it, for it may hold a password. */
function findUrlProblem(url: string): string | undefined {
  if (url.match(DEPENDENCY_VARIABLE) !== null) return undefined
  const parsed = parseServiceUrl(url)
  if ('host' in parsed) return undefined
  return `the address ${parsed.problem}. Valid ones are "http://api/orders", "db:5432" and "$(DATABASE_URL)"`
}

/** Drops the user, the password and the parameters. Variables before the host stay, because an unset one is an error. */
function removeLiteralCredentials(url: string): string {
  const [scheme = ''] = /^(?:jdbc:|r2dbc:)?[\w+.$()-]+:\/{2,3}/i.exec(url.trim()) ?? []
  const rest = url.trim().slice(scheme.length)
  // The parser cannot recognize a scheme that is a variable, or the end of a variable inside `tcp(…)`.
  const parsable = (scheme.includes('$') ? rest : scheme + rest).replace(/\btcp\(((?:\$\([^()]+\)|[^()])*)\)/, '$1')
  const { address } = splitServiceUrl(parsable)
  const variables = parsable.slice(0, parsable.length - address.length).match(DEPENDENCY_VARIABLE)
  const user = variables === null ? '' : `${variables.join(':')}@`
  return scheme + user + address.replace(/[?#;].*/s, '')
}

/** Nothing uses the credentials of a URL, so they are dropped before a trace or a recording can get them. */
function removeCredentials(url: string): string {
  if (url.match(DEPENDENCY_VARIABLE) !== null) return removeLiteralCredentials(url)
  const parsed = parseServiceUrl(url)
  if ('problem' in parsed || !/[@?;]/.test(url)) return url
  const { host, port, path } = parsed
  return path === undefined ? `${host}:${port}` : `http://${host}:${port}${path}`
}

const dependencyUrlSchema = v.pipe(
  stringSchema,
  v.check(
    (url) => findUrlProblem(url) === undefined,
    ({ input }) => findUrlProblem(input) as string,
  ),
  v.transform(removeCredentials),
)

const dependencySchema = closedObject({
  /** A URL or `host:port`. `$(NAME)` stands for the container's environment variable. */
  url: dependencyUrlSchema,
  /**
   * The paths on which the container makes this call, as globs (`*`, `?`) such as `['/orders*', '/ready']`. They
   * apply to requests and to HTTP probes. By default, the container makes the call for every HTTP request except
   * probes, and whenever a container that depends on it connects.
   */
  paths: v.exactOptional(listOf(stringOf('a path such as "/orders*"', (path) => /^[/*]/.test(path)))),
  /**
   * Whether the container also makes this call when it starts, and exits with 1 if the call fails. The default is
   * true in a Job or an init container, and otherwise false.
   */
  atStart: v.exactOptional(booleanSchema),
  /** How long the container waits for the call, including its DNS lookup. Default `'5s'`. */
  timeout: v.exactOptional(
    v.pipe(
      durationSchema,
      v.check((time) => toMilliseconds(time) > 0, 'must be greater than zero'),
    ),
  ),
})

const programSchema = v.pipe(
  openObject<ProgramReference>({
    name: stringOf('the name of a program from loadProgram'),
    hash: stringOf('the hash of a program from loadProgram'),
  }),
  v.transform(toProgramReference),
)

/** As a duration, `'5m'` is five minutes, but it was surely meant as millicores. */
const cpuTimeSchema = v.pipe(
  durationSchema,
  v.check(
    (time) => !/^[\d.]+m$/.test(String(time)),
    ({ input }) => `is a time, and "${input}" would be minutes; write '${input}s', or cpu: '${input}' for steady usage`,
  ),
)

const notExitTime = expecting('a duration such as 5s, or "never"')
const exitTimeSchema: v.GenericSchema<number | string> = v.union([v.literal('never'), durationSchema], notExitTime)

const fieldsSchema = closedObject({
  /**
   * The images that this entry describes, as a glob (`*`, `?`) such as `'shop/api'` or `'shop/api:v2*'`. It is
   * matched against the image name in the pod spec and against the fully qualified name (`docker.io/library/…`), each
   * with and without the tag.
   */
  image: stringOf('a pattern such as "shop/api:*"'),
  /**
   * Limits this entry to containers whose command line matches this glob, such as `'*migrate*'`. The command line is
   * the command and its arguments, joined by spaces.
   */
  command: v.exactOptional(stringSchema),
  /**
   * A Node.js program, from `loadProgram`, that really runs in the container. The program then decides what the
   * container serves and when it exits.
   */
  program: v.exactOptional(programSchema),
  /**
   * Marks the container as a fake that only helps the test, such as a fake database. The simulator then does not aim
   * faults at it or power off its node, but calls to it can still fail. Default false.
   */
  standIn: v.exactOptional(booleanSchema),
  /**
   * The size of the image, such as `'80M'`. A pulled image takes up this much of the node's disk, and the default of
   * `pullTime` depends on it.
   */
  size: v.exactOptional(sizeSchema),
  /** How long a pull takes. */
  pullTime: v.exactOptional(durationSchema),
  /**
   * The registry's response to a pull: `missing` is 404, `private` 401, `denied` 403 and `broken` 500; `refused` and
   * `unknown host` are connection and DNS errors; `flaky` returns 404 twice and then succeeds. Default `'available'`.
   * A `private` image is available to a pod that has a pull secret for its registry.
   */
  pull: v.exactOptional(oneOf(IMAGE_PULL_OUTCOMES)),
  /** The image is already on the node and needs no pull. */
  preloaded: v.exactOptional(booleanSchema),
  /** The user in the image configuration, as a UID or a name. Checked by `runAsNonRoot`. */
  user: v.exactOptional(v.union([wholeNumber(0), stringSchema], expecting('a UID or a name'))),
  /**
   * The image's entrypoint, as a command and its arguments. The simulated shell runs it if the pod specifies no
   * command.
   */
  entrypoint: v.exactOptional(listOf(stringSchema)),
  /** Marks a base image that contains only common shell tools; any other command fails to start. */
  toolsOnly: v.exactOptional(booleanSchema),
  /** How much longer than usual the container takes to reach the state Running. Default 0. */
  startAfter: v.exactOptional(durationSchema),
  /**
   * How long the application takes to start up. Until then, the container refuses connections and fails exec probes.
   * Default `'50ms'`.
   */
  readyAfter: v.exactOptional(durationSchema),
  /**
   * The time from the container's start to its exit, or `'never'`. The default is `'2s'` if you set `exitCode`, and
   * also in a Job, an init container or a pod that is meant to run once. Otherwise it is `'never'`.
   */
  exitAfter: v.exactOptional(exitTimeSchema),
  /** The code with which the container exits by itself. Default 0. */
  exitCode: v.exactOptional(exitCodeSchema),
  /** The time from the container's start until it is OOM-killed, as with a memory leak. */
  oomAfter: v.exactOptional(durationSchema),
  /** The time from SIGTERM to the exit. Default `'10ms'`. */
  termAfter: v.exactOptional(durationSchema),
  /**
   * The code with which the container exits after SIGTERM. The default is 143 for a container that would have
   * finished by itself, such as one in a Job or one with `exitAfter`. Otherwise it is 0.
   */
  termCode: v.exactOptional(exitCodeSchema),
  /**
   * Whether the container ignores SIGTERM, and so is killed at the end of its grace period. With `false`, it exits
   * after `termAfter`, even if a later entry of `images` or its own shell script would ignore the signal.
   */
  ignoresTerm: v.exactOptional(booleanSchema),
  /**
   * Whether the container refuses new connections between SIGTERM and its exit, as after `server.close()` in Node.js.
   * Requests in progress continue. With `'if-termAfter'`, it refuses them only if an image description sets
   * `termAfter`, `termCode` or `ignoresTerm: false`. The default is false, but `'if-termAfter'` in `orrery check`.
   */
  closesOnTerm: v.exactOptional(
    v.union([v.boolean(), v.literal('if-termAfter')], expecting('true, false or "if-termAfter"')),
  ),
  /**
   * The time from the container's start until it begins to fail. It then answers requests and probes with HTTP 500,
   * exit code 1 or gRPC's NOT_SERVING.
   */
  failsAfter: v.exactOptional(durationSchema),
  /**
   * The time from the container's start until it hangs. It then still accepts connections, but no longer responds.
   */
  hangsAfter: v.exactOptional(durationSchema),
  /** The time from the container's start until it refuses connections. */
  refusesAfter: v.exactOptional(durationSchema),
  /**
   * The time from the container's start until it is healthy again after `failsAfter`, `hangsAfter` or `refusesAfter`.
   */
  recoversAfter: v.exactOptional(durationSchema),
  /**
   * A list of changes of the container's health, such as `[{ after: '1m', is: 'failing' }, { after: '2m', is:
   * 'healthy' }]`. The last entry whose time has passed applies. Use it in place of `failsAfter` and similar fields
   * if the container fails more than once.
   */
  health: v.exactOptional(listOf(healthChangeSchema)),
  /** A line that the container writes to its log when it starts. */
  log: v.exactOptional(stringSchema),
  /**
   * What the container writes to its log and when, as a list of `{ after, text, stream }`. Use it in place of `log`
   * for later output, or for stderr.
   */
  logs: v.exactOptional(
    listOf(logEntrySchema, 'expected a list of { after, text }; for one line, write log: "listening"'),
  ),
  /**
   * The ports on which the container listens, with the HTTP statuses that it returns. If you set this, all other
   * ports refuse connections.
   */
  serves: v.exactOptional(listOf(servedPortSchema)),
  /**
   * Whether a `kubectl` command in the container is assumed to succeed when its result may depend on objects that the
   * simulated cluster lacks. A command that is denied permission still fails. The default is false, but true in
   * `orrery check`.
   */
  assumesPartialCluster: v.exactOptional(booleanSchema),
  /**
   * Memory usage while the container runs, such as `'256Mi'`. If this exceeds the container's memory limit, the
   * container is OOM-killed.
   */
  memory: v.exactOptional(sizeSchema),
  /** How much the container writes to its root file system, such as `'2Gi'`. This uses up ephemeral storage. */
  disk: v.exactOptional(sizeSchema),
  /** CPU usage while the container runs, such as `'200m'`. */
  cpu: v.exactOptional(cpuSchema),
  /**
   * How long the container takes to answer an HTTP request, or a call from a `dependsOn` in any protocol. Probes and
   * bare TCP connections are not delayed. A `program` decides how long its own answers take, so a request that it
   * handles makes the test inconclusive. Default `'1ms'`.
   */
  requestTime: v.exactOptional(durationSchema),
  /**
   * The CPU time that an HTTP request, or a call from a `dependsOn` in any protocol, needs, such as `'5ms'`. Requests
   * then queue up when they need more CPU than the container's limit or its share of the node allows. HTTP probes need
   * no CPU, but wait in the same queue. If a `program` gets data in a protocol other than HTTP/1, the test is
   * inconclusive. Default: none.
   */
  cpuPerRequest: v.exactOptional(cpuTimeSchema),
  /**
   * The services that the container calls, in order, before it answers a request, such as
   * `['http://api/orders', { url: '$(DATABASE_URL)' }]`. If a call fails, the container answers with 503. A call to
   * an `http:` URL must get a status below 500. For any other URL, or for `host:port`, the container only has to
   * connect, and to wait for the server's `requestTime` and `cpuPerRequest`. `[]` says that the container calls
   * nothing. An entry cannot have both `dependsOn` and `program`.
   */
  dependsOn: v.exactOptional(
    listOf(stringOr(dependencyUrlSchema, dependencySchema), 'expected a list, such as ["http://api"]'),
  ),
  /**
   * Kubernetes objects that the container creates when it starts, unless they exist already. If a Secret or ConfigMap
   * exists, the container fills in its missing or empty keys. The default namespace is the pod's.
   */
  creates: v.exactOptional(listOf(createdObjectSchema)),
  /**
   * Labels that the container sets on its own pod when it starts, such as `{ role: 'leader' }`. Every replica sets
   * them.
   */
  labels: v.exactOptional(mapOf(v.pipe(stringSchema, v.regex(/^[\w.-]{0,63}$/, 'must be a label value')))),
})

/**
 * An image description: one entry of the cluster option `images`. The simulator does not run images, so the entry says
 * how their containers behave. Only `image` is required. A duration is text such as `'45s'`, or milliseconds. See
 * `docs/reference/container-behaviour.md`.
 *
 * If several entries match a container, each field comes from the first entry that sets it. A field that no entry sets
 * comes from the built-in description of a well-known image, or else from the pod spec.
 *
 * ```ts
 * { image: 'shop/api', readyAfter: '45s', memory: '256Mi', cpu: '200m' }
 * { image: 'shop/api:v2', exitAfter: '3s', exitCode: 1, log: 'no database' } // crashes after three seconds
 * { image: '*', command: '*migrate*', exitAfter: '9s' } // matches by command
 * { image: 'shop/web', ignoresTerm: true, failsAfter: '1m' }
 * { image: 'shop/web', dependsOn: ['http://api/orders'] } // answers with 503 while the API is down
 * { image: 'shop/typo', pull: 'missing' }
 * ```
 */
export interface ImageBehaviour extends Readonly<v.InferOutput<typeof fieldsSchema>> {}

type Key = keyof ImageBehaviour

/** Describes two keys of which one would be ignored. */
function findConflict(behaviour: ImageBehaviour): string | undefined {
  const { program, dependsOn, exitAfter, oomAfter, ignoresTerm, health, logs } = behaviour
  if (program !== undefined && dependsOn !== undefined)
    return 'has both a program and dependsOn. A program makes its own calls, so remove dependsOn'
  const exclusions: readonly (readonly [given: string, isGiven: boolean, excluded: readonly Key[]])[] = [
    ['oomAfter', oomAfter !== undefined, ['exitAfter', 'exitCode']],
    ["exitAfter: 'never'", exitAfter === 'never', ['exitCode']],
    ['ignoresTerm', ignoresTerm === true, ['termAfter', 'termCode']],
    ['health', health !== undefined, ['failsAfter', 'hangsAfter', 'refusesAfter', 'recoversAfter']],
    ['logs', logs !== undefined, ['log']],
  ]
  for (const [given, isGiven, excluded] of exclusions) {
    const other = excluded.find((key) => behaviour[key] !== undefined)
    if (isGiven && other !== undefined) return `has both ${given} and ${other}, which contradict each other; remove one`
  }
  return undefined
}

/** It has no defaults, because an omitted field comes from the next entry that matches. */
export const imageBehaviourSchema = v.pipe(
  fieldsSchema,
  v.check(
    (behaviour) => findConflict(behaviour) === undefined,
    ({ input }) => findConflict(input) as string,
  ),
)
