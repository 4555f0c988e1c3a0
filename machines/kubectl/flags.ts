/** Every flag of the simulated kubectl. A verb lists those that it accepts. */

/** `list` may be repeated. `duration` is a Go duration, and is parsed into milliseconds. */
interface FlagTypes {
  readonly boolean: boolean
  readonly string: string
  readonly list: readonly string[]
  readonly integer: number
  readonly int64: bigint
  readonly duration: number
}

export interface Flag {
  readonly type: keyof FlagTypes
  readonly description: string
  readonly short?: string
  /** The long name, if another verb has a flag of that name with another meaning. */
  readonly long?: string
  /** The values that the simulator knows. One that ends in `=` is a prefix. */
  readonly values?: readonly string[]
  /** The value of a flag that is given without `=`. Such a flag never takes the next argument. */
  readonly implied?: string
  /** The value is a path, or `KEY=PATH`, whose content the caller must supply. */
  readonly isPath?: true
  /** The form in which the value, or the file that it names, can carry the data of a Secret. Redaction reads this. */
  readonly secretData?: 'pairs' | 'content' | 'patch' | 'manifests'
}

/** Keyed by the long name in camel case, which is also the option of a typed method. */
export const FLAGS = {
  aggregationRule: { type: 'string', description: 'The labels of the ClusterRoles to combine, such as `a=b,c=d`.' },
  all: { type: 'boolean', description: 'Selects all objects of the type.' },
  allContainers: { type: 'boolean', description: 'Prints the logs of all containers, init containers included.' },
  allNamespaces: { type: 'boolean', short: 'A', description: 'Selects objects in every namespace.' },
  allPods: { type: 'boolean', description: 'Prints the logs of all pods of the workload, and implies `--prefix`.' },
  annotation: { type: 'list', description: 'An annotation of the Ingress, as `KEY=VALUE`.' },
  annotations: { type: 'list', description: 'An annotation of the pod, as `KEY=VALUE`.' },
  as: { type: 'string', description: 'Impersonates a user, such as `system:serviceaccount:default:app`.' },
  asGroup: { type: 'list', description: 'Impersonates a group.' },
  attach: {
    type: 'boolean',
    description: 'Waits for the container to exit, and prints its output. Default: true with `-i`.',
  },
  audience: { type: 'list', description: 'An audience of the token. Default: the API server.' },
  boundObjectKind: {
    type: 'string',
    values: ['Pod', 'Secret', 'Node'],
    description: 'The kind of the object with which the token expires.',
  },
  boundObjectName: { type: 'string', description: 'The name of the object with which the token expires.' },
  boundObjectUid: { type: 'string', description: 'The UID that the bound object must have.' },
  cascade: {
    type: 'string',
    values: ['background', 'foreground', 'orphan'],
    implied: 'background',
    description: 'How dependents are deleted. Default `background`.',
  },
  cert: {
    type: 'string',
    isPath: true,
    secretData: 'content',
    description: 'A file that holds a certificate in PEM format.',
  },
  class: { type: 'string', description: 'The IngressClass.' },
  clusterIp: { type: 'string', description: 'The IP of the Service, or `None` for a headless one.' },
  clusterip: {
    type: 'string',
    description: 'In `create service`, the IP of the Service, or `None` for a headless one.',
  },
  clusterrole: { type: 'string', description: 'The ClusterRole to bind.' },
  command: {
    type: 'boolean',
    description: "Uses the arguments after `--` as the container's `command`, and not as its `args`.",
  },
  container: {
    type: 'string',
    short: 'c',
    description: "The container. Default: the pod's default one, or its first.",
  },
  containers: {
    type: 'string',
    short: 'c',
    description: 'The names of the containers to change. `*` matches any text.',
  },
  cpuPercent: { type: 'integer', description: 'The CPU usage to aim for, in percent of the requests. Default 80.' },
  current: { type: 'boolean', description: 'Changes the current context, which is the only one.' },
  currentReplicas: { type: 'integer', description: 'Fails unless the object has this many replicas.' },
  defaultBackend: { type: 'string', description: 'Where requests go that match no rule, as `SERVICE:PORT`.' },
  deleteEmptydirData: { type: 'boolean', description: 'Also evicts pods with an `emptyDir`, whose data is lost.' },
  description: { type: 'string', description: 'Says when to use the PriorityClass.' },
  disableEviction: {
    type: 'boolean',
    description: 'Deletes the pods instead of evicting them, which bypasses PodDisruptionBudgets.',
  },
  dockerEmail: { type: 'string', description: 'The email address for the registry.' },
  dockerPassword: { type: 'string', secretData: 'content', description: 'The password for the registry.' },
  dockerServer: { type: 'string', description: 'The registry. Default: Docker Hub.' },
  dockerUsername: { type: 'string', description: 'The user name for the registry.' },
  dryRun: {
    type: 'string',
    values: ['none', 'client', 'server'],
    implied: 'client',
    description:
      'Prints the result without changing the cluster. With `server`, the API server validates and admits the request, but stores nothing.',
  },
  duration: { type: 'duration', description: 'The lifetime of the token. Default: one hour.' },
  env: { type: 'list', short: 'e', description: 'An environment variable, as `KEY=VALUE`.' },
  expose: { type: 'boolean', description: 'Also creates a Service for `--port`.' },
  externalName: { type: 'string', description: 'The DNS name that the Service stands for.' },
  fieldSelector: { type: 'string', description: 'Selects objects by field, such as `status.phase=Running`.' },
  filename: {
    type: 'list',
    short: 'f',
    isPath: true,
    secretData: 'manifests',
    description: 'A file or directory of manifests, or `-` for stdin.',
  },
  follow: {
    type: 'boolean',
    short: 'f',
    description: '[Follows](../guides/scenarios.md#follow-logs-and-changes) the log.',
  },
  for: {
    type: 'string',
    description:
      'In `wait`, what to wait for: `condition=NAME[=STATUS]`, `jsonpath={PATH}[=VALUE]`, `create` or `delete`. In `events`, the object whose Events to print.',
  },
  force: {
    type: 'boolean',
    description:
      'In `delete`, deletes without a grace period. In `drain`, also evicts pods that have no controller. In `replace`, deletes the object and creates it again. In `apply`, does the same if the API server rejects the change as invalid, as for an immutable field; an object that takes time to go, such as a pod, also needs `--timeout`.',
  },
  forceConflicts: {
    type: 'boolean',
    description: 'With `--server-side`, takes over fields that another field manager owns.',
  },
  from: {
    type: 'string',
    description: 'The object to take the content from, such as `configmap/settings` or `cronjob/backup`.',
  },
  fromEnvFile: {
    type: 'list',
    secretData: 'pairs',
    isPath: true,
    description: 'A file with one `KEY=VALUE` per line.',
  },
  fromFile: {
    type: 'list',
    secretData: 'content',
    isPath: true,
    description: 'A text file as `[KEY=]PATH`, or a directory of them.',
  },
  fromLiteral: { type: 'list', secretData: 'pairs', description: 'An entry, as `KEY=VALUE`.' },
  globalDefault: { type: 'boolean', description: 'Makes the PriorityClass the default for pods that name none.' },
  gracePeriod: { type: 'integer', description: "The grace period in seconds. Default: the pod's own." },
  group: { type: 'list', description: 'A group to bind.' },
  hard: { type: 'string', description: 'The limits of the quota, such as `cpu=2,pods=10`.' },
  ignoreDaemonsets: { type: 'boolean', description: 'Leaves the pods of DaemonSets on the node.' },
  ignoreNotFound: { type: 'boolean', description: 'Does not fail for an object that does not exist.' },
  image: { type: 'list', description: 'The image of the container.' },
  imagePullPolicy: {
    type: 'string',
    values: ['Always', 'IfNotPresent', 'Never'],
    description: 'When the image is pulled.',
  },
  key: {
    type: 'string',
    isPath: true,
    secretData: 'content',
    description: 'A file that holds a private key in PEM format.',
  },
  kustomize: {
    type: 'string',
    short: 'k',
    isPath: true,
    secretData: 'manifests',
    description:
      "A kustomization's directory, in place of `--filename` in any verb. It needs kustomize or kubectl on the PATH.",
  },
  labelColumns: { type: 'list', short: 'L', description: 'Adds a column for each of these labels.' },
  labels: { type: 'string', short: 'l', description: 'The labels of the new object, such as `app=web,tier=db`.' },
  limits: { type: 'string', description: 'Resource limits, such as `cpu=200m,memory=256Mi`.' },
  max: { type: 'integer', description: 'The largest number of replicas.' },
  maxLogRequests: { type: 'integer', description: 'The largest number of logs to follow. Default 5.' },
  maxUnavailable: { type: 'string', description: 'The number or percentage of pods that may be unavailable.' },
  min: { type: 'integer', description: 'The smallest number of replicas. Default 1.' },
  minAvailable: { type: 'string', description: 'The number or percentage of pods that must stay available.' },
  name: {
    type: 'string',
    description:
      'The name of the new Service or HorizontalPodAutoscaler. Default: the name of the object for which it is created.',
  },
  namespace: {
    type: 'string',
    short: 'n',
    description:
      "The namespace. By default, it is the one set with `config set-context`, or else the cluster option `namespace`, or else `default`. In a container, the default is the pod's namespace.",
  },
  nodePort: { type: 'integer', description: 'The port on each node. Default: a free one.' },
  noHeaders: { type: 'boolean', description: 'Leaves out the header of a table.' },
  nonResourceUrl: {
    type: 'list',
    description: 'The URL paths to which the ClusterRole grants access, such as `/logs/*`.',
  },
  now: { type: 'boolean', description: 'The same as `--grace-period=1`.' },
  output: {
    type: 'string',
    short: 'o',
    values: ['name', 'wide', 'json', 'yaml', 'jsonpath=', 'go-template=', 'custom-columns='],
    description: 'The output format.',
  },
  outputWatchEvents: { type: 'boolean', description: 'With `--watch`, adds a column with the type of each change.' },
  overrides: { type: 'string', description: 'A JSON merge patch for the new pod.' },
  overwrite: {
    type: 'boolean',
    description: 'Allows replacing a label, an annotation or a taint that already exists.',
  },
  ownSelector: { type: 'string', long: 'selector', description: 'The selector of the new Service.' },
  patch: { type: 'string', secretData: 'patch', short: 'p', description: 'The patch, in JSON or YAML.' },
  patchFile: { type: 'string', secretData: 'patch', isPath: true, description: 'A file that holds the patch.' },
  podSelector: { type: 'string', description: 'Evicts only the pods with these labels.' },
  port: { type: 'integer', description: 'The port of the container or Service.' },
  preemptionPolicy: { type: 'string', description: '`PreemptLowerPriority`, which is the default, or `Never`.' },
  prefix: { type: 'string', description: 'In `set env`, a prefix for the names of the variables.' },
  previous: { type: 'boolean', short: 'p', description: "Prints the log of the container's previous run." },
  privileged: { type: 'boolean', description: 'Makes the container privileged.' },
  protocol: { type: 'string', description: 'The protocol of the ports, such as `UDP`.' },
  prune: {
    type: 'boolean',
    description:
      'In `apply`, also deletes the objects that were applied earlier, match `--selector` or `--all`, and are not in the manifests. As in kubectl, this covers only workloads, Pods, Services, Endpoints, Ingresses, ConfigMaps, Secrets and PersistentVolumeClaims in the namespaces of the manifests, and Namespaces and PersistentVolumes.',
  },
  quiet: { type: 'boolean', short: 'q', description: "Leaves out kubectl's own messages." },
  replicas: { type: 'integer', description: 'The number of replicas.' },
  requests: { type: 'string', description: 'Resource requests, such as `cpu=100m,memory=128Mi`.' },
  resource: { type: 'list', description: 'The resources to which the role grants access, such as `pods,pods/log`.' },
  resourceName: { type: 'list', description: 'Restricts the role to objects of this name.' },
  restart: { type: 'string', values: ['Always', 'OnFailure', 'Never'], description: 'The restart policy.' },
  reviewedSubresource: {
    type: 'string',
    long: 'subresource',
    description: 'In `auth can-i`, the subresource to ask about, such as `log`.',
  },
  revision: { type: 'int64', description: 'The revision to show.' },
  rm: { type: 'boolean', description: 'Deletes the pod when its container has exited.' },
  role: { type: 'string', description: 'The Role to bind.' },
  rule: {
    type: 'list',
    description:
      'A rule of the Ingress, as `HOST/PATH=SERVICE:PORT[,tls[=SECRET]]`. A path that ends in `*` is a prefix.',
  },
  saveConfig: {
    type: 'boolean',
    description: 'Stores the object in the annotation that a later `apply` compares with.',
  },
  schedule: { type: 'string', description: 'The schedule, in cron format.' },
  scopes: { type: 'string', description: 'The scopes of the quota, such as `BestEffort,NotTerminating`.' },
  selector: { type: 'string', short: 'l', description: 'Selects objects by label, such as `app=web,tier!=db`.' },
  serverSide: { type: 'boolean', description: 'Uses server-side apply.' },
  serviceaccount: { type: 'list', description: 'A ServiceAccount to bind, as `NAMESPACE:NAME`.' },
  showContainers: {
    type: 'boolean',
    long: 'containers',
    description: 'In `top pod`, prints a row for each container.',
  },
  showEvents: { type: 'boolean', description: 'Prints the Events of each object. Default true.' },
  showKind: { type: 'boolean', description: 'Puts the kind before each name.' },
  showLabels: { type: 'boolean', description: 'Adds a column with all labels.' },
  showSource: {
    type: 'boolean',
    long: 'prefix',
    description: 'In `logs`, starts each line with the names of its pod and container.',
  },
  since: { type: 'duration', description: 'Prints only the lines that are younger than this.' },
  sinceTime: { type: 'string', description: 'Prints only the lines from this time on, given in RFC 3339 format.' },
  skipWaitForDeleteTimeout: {
    type: 'integer',
    description: 'In `drain`, does not wait for pods whose `deletionTimestamp` is more than this many seconds ago.',
  },
  sortBy: {
    type: 'string',
    description: 'Sorts by a JSONPath such as `.metadata.name`, or in `top` by `cpu` or `memory`.',
  },
  stdin: {
    type: 'boolean',
    short: 'i',
    description: 'Passes standard input on to the container.',
  },
  subresource: { type: 'string', values: ['status', 'scale', 'resize'], description: 'Acts on a subresource.' },
  tail: {
    type: 'integer',
    description: 'Prints only this many of the last lines. Default: all, or 10 with a selector.',
  },
  targetPort: { type: 'string', description: "The number or name of the pods' port. Default: the Service's port." },
  tcp: { type: 'list', description: 'A port of the Service, as `PORT[:TARGET_PORT]`.' },
  template: {
    type: 'string',
    description:
      'The template for `-o go-template` or `-o jsonpath`. Without `-o`, it is a Go template. Every verb that has `--output` takes this flag.',
  },
  timeout: { type: 'duration', description: 'How long to wait, in simulated time.' },
  timestamps: { type: 'boolean', description: 'Starts each line with its time.' },
  toRevision: { type: 'int64', description: 'The revision to return to. Default: the previous one.' },
  tty: {
    type: 'boolean',
    short: 't',
    description: 'Asks for a terminal. The simulator never provides one, just as when kubectl runs in a shell script.',
  },
  type: { type: 'string', description: 'The type of a patch (`strategic`, `merge` or `json`), a Service or a Secret.' },
  types: { type: 'list', description: 'Prints only `Normal` or `Warning` Events.' },
  user: { type: 'list', description: 'A user to bind.' },
  value: { type: 'integer', description: 'The priority. Default 0.' },
  verb: { type: 'list', description: 'The verbs that the role allows, such as `get,list`.' },
  wait: { type: 'boolean', description: 'Waits until the objects are gone. Default true.' },
  watch: {
    type: 'boolean',
    short: 'w',
    description:
      'In `get`, [follows](../guides/scenarios.md#follow-logs-and-changes) the changes. In `rollout status`, waits for the rollout to finish, which is the default.',
  },
  watchOnly: { type: 'boolean', description: 'Like `--watch`, but prints only the changes.' },
} as const satisfies Readonly<Record<string, Flag>>

export type FlagName = keyof typeof FLAGS
/** The flags that were given. */
export type Flags = { readonly [Name in FlagName]?: FlagTypes[(typeof FLAGS)[Name]['type']] }

/** The flags of every verb. */
export const GLOBAL_FLAGS = ['namespace', 'as', 'asGroup'] as const satisfies readonly FlagName[]

/** Returns `--grace-period` for `gracePeriod`. */
export const formatFlagName = (name: string): string =>
  `--${(FLAGS as Readonly<Record<string, Flag>>)[name]?.long ?? name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
