/** Built-in profiles of common images. They match the exact repository, never a substring or a tag. */
import { parseImageName } from '#api/meta/image-name'
import type { ContainerConfig } from '#protocol/cri'
import type { ImageProfile } from '#protocol/workload'

type BuiltInProfile = Omit<ImageProfile, 'image' | 'command'>

const MB = 1_000_000

const server = (
  sizeMb: number,
  ports: readonly number[],
  readyAfterMs: number,
  shutdownMs: number,
): BuiltInProfile => ({
  sizeBytes: sizeMb * MB,
  readyAfterMs,
  serves: ports.map((port) => ({ port })),
  onTerm: { afterMs: shutdownMs, code: 0 },
})

const BUSYBOX: BuiltInProfile = { sizeBytes: 2_130_616, entrypoint: ['sh'], toolsOnly: true, user: 0 }
const KUBECTL: BuiltInProfile = { entrypoint: ['kubectl'] }
const COREDNS = server(18, [53, 8_080, 8_181, 9_153], 0, 5_000)

const PROFILES: ReadonlyMap<string, BuiltInProfile> = new Map(
  Object.entries<BuiltInProfile>({
    'docker.io/library/busybox': BUSYBOX,
    'registry.k8s.io/busybox': BUSYBOX,
    'registry.k8s.io/e2e-test-images/busybox': BUSYBOX,
    'docker.io/library/alpine': { sizeBytes: 3.6 * MB, entrypoint: ['/bin/sh'], toolsOnly: true, user: 0 },
    'docker.io/library/debian': { sizeBytes: 48 * MB, entrypoint: ['bash'], toolsOnly: true, user: 0 },
    'docker.io/library/ubuntu': { sizeBytes: 30 * MB, entrypoint: ['/bin/bash'], toolsOnly: true, user: 0 },
    'registry.k8s.io/pause': { ...server(0.3, [], 0, 1), exits: 'never', preloaded: true, user: 65_535 },
    'docker.io/library/hello-world': {
      sizeBytes: 0.01 * MB,
      user: 0,
      exits: { afterMs: 10, code: 0 },
      logs: [{ afterMs: 0, text: '\nHello from Docker!\n' }],
    },
    // The entry point runs its arguments as a command, or else passes them to curl.
    'docker.io/curlimages/curl': {
      sizeBytes: 10 * MB,
      entrypoint: ['sh', '-c', 'case "$1" in -*|http*) exec curl "$@";; *) exec "$@";; esac', 'sh'],
    },
    'registry.k8s.io/kubectl': KUBECTL,
    'docker.io/bitnami/kubectl': KUBECTL,
    'docker.io/bitnamilegacy/kubectl': KUBECTL,
    'docker.io/rancher/kubectl': KUBECTL,
    'docker.io/library/nginx': { ...server(72, [80], 50, 20), user: 0 },
    'docker.io/nginxinc/nginx-unprivileged': { ...server(72, [8_080], 50, 20), user: 101 },
    'docker.io/library/httpd': { ...server(58, [80], 50, 20), user: 0 },
    'docker.io/library/redis': { ...server(45, [6_379], 100, 20), user: 0 },
    'docker.io/library/postgres': { ...server(155, [5_432], 2_000, 100), user: 0 },
    'docker.io/library/mysql': { ...server(230, [3_306], 10_000, 1_500), user: 0 },
    'docker.io/library/mongo': { ...server(275, [27_017], 1_000, 100), user: 0 },
    'docker.io/library/rabbitmq': { ...server(110, [5_672, 15_672], 5_000, 2_000), user: 0 },
    'docker.io/library/memcached': server(32, [11_211], 0, 10),
    'docker.io/coredns/coredns': COREDNS,
    'registry.k8s.io/coredns/coredns': COREDNS,
    // These interpreters install no SIGTERM handler, and Linux does not deliver unhandled signals to PID 1.
    'docker.io/library/node': { sizeBytes: 400 * MB, user: 0, onTerm: 'ignored' },
    'docker.io/library/python': { sizeBytes: 370 * MB, user: 0, onTerm: 'ignored' },
    // A Go program without a SIGTERM handler re-raises the signal, survives it as PID 1, and exits with code 2.
    'registry.k8s.io/e2e-test-images/agnhost': {
      sizeBytes: 53 * MB,
      user: 0,
      exits: 'never',
      entrypoint: ['/agnhost', 'pause'],
      onTerm: { afterMs: 1, code: 2 },
    },
  }),
)

const SERVER_COMMAND =
  /^-|(?:^|\/)(?:nginx|httpd-foreground|(?:redis|rabbitmq)-server|postgres|mysqld|mariadbd|mongod|memcached)$/
const ONE_OFF_FLAG = /^(?:-t|-v|--version|--help|--initialize.*)$/i

/** Whether a command on a server image starts the server, rather than a client or a configuration check. */
export const startsBuiltInServer = (argv: readonly string[]): boolean =>
  argv[0] === undefined || (SERVER_COMMAND.test(argv[0]) && !argv.some((arg) => ONE_OFF_FLAG.test(arg)))

const DOCKER_HUB_MIRROR = /^(?:(?:index|registry-1)\.docker\.io|mirror\.gcr\.io|public\.ecr\.aws\/docker)\//

const parseCanonicalName = (image: string) =>
  parseImageName(image.replace(DOCKER_HUB_MIRROR, 'docker.io/').replace(/^k8s\.gcr\.io\//, 'registry.k8s.io/'))

/** Returns an image's name without its tag or mirror, such as `docker.io/library/nginx`. */
export function getRepositoryName(image: string): string {
  const { registry, path } = parseCanonicalName(image)
  return `${registry}/${path}`
}

const SERVER_PROGRAMS: Readonly<Record<string, string>> = {
  'nginx-unprivileged': 'nginx',
  redis: 'redis-server',
  mysql: 'mysqld',
  mongo: 'mongod',
  rabbitmq: 'beam.smp',
}

/** Returns the name of the process that a well-known server image starts. */
export function findServerProgram(image: string): string | undefined {
  const name = parseCanonicalName(image).path.split('/').at(-1) ?? ''
  return findBuiltInImageBehaviour(image)?.serves && (SERVER_PROGRAMS[name] ?? name)
}

/** To initialize a database, an image needs one of these variables. The first is the usual one. */
const PASSWORD_VARIABLES: ReadonlyMap<string, readonly string[]> = new Map([
  ['docker.io/library/postgres', ['POSTGRES_PASSWORD', 'POSTGRES_PASSWORD_FILE', 'POSTGRES_HOST_AUTH_METHOD']],
  [
    'docker.io/library/mysql',
    ['MYSQL_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD_FILE', 'MYSQL_ALLOW_EMPTY_PASSWORD', 'MYSQL_RANDOM_ROOT_PASSWORD'],
  ],
])

/** Returns the password variable that the entry point of a database image needs and the container does not set. */
export function findMissingPasswordVariable({
  image,
  command = [],
  args = [],
  envs,
}: ContainerConfig): string | undefined {
  if (command.length > 0 || !startsBuiltInServer(args)) return undefined
  const variables = PASSWORD_VARIABLES.get(getRepositoryName(image)) ?? []
  return envs.some(({ key, value }) => variables.includes(key) && value !== '') ? undefined : variables[0]
}

/** @param image A short or full image reference. */
export function findBuiltInImageBehaviour(image: string): BuiltInProfile | undefined {
  const { registry, path } = parseCanonicalName(image)
  const [host = ''] = registry.split(':')
  if (host.endsWith('.invalid')) return { pull: 'unknown host' }
  if (!host.endsWith('.test')) return PROFILES.get(`${registry}/${path}`)
  return { pullMs: 40, ...getTestRegistryProfile(host, path) }
}

/** For registries under `.test`, the image path selects the pull outcome: `slow4/app` takes four seconds. */
function getTestRegistryProfile(host: string, path: string): BuiltInProfile {
  const folders = path.split('/').slice(0, -1)
  const pull = (['missing', 'private', 'denied', 'broken'] as const).find((outcome) => folders.includes(outcome))
  if (pull !== undefined) return { pull }
  if (folders.includes('flaky')) return { pull: 'flaky', pullMs: 25 }
  if (host === 'refused.test') return { pull: 'refused' }
  const seconds = /(?:^|\/)slow(\d{1,2})\//.exec(path)?.[1]
  return seconds === undefined ? {} : { pullMs: Number(seconds) * 1_000 + 270 }
}
