/**
 * One row for each stock image. `types.ts` explains the fields, and `lookup.ts` how a name finds its row. A row without
 * a `profile` says nothing about the image's program, which therefore counts as unknown.
 */
import { findLastOption, listenOn, mountsAny, readVariable } from './launch.ts'
import { NGINX_SERVER, startNginx } from './nginx.ts'
import { describePostgres, startPostgres } from './postgres.ts'
import type { BuiltInProfile, ImageLaunch, ServerStart, StockImage, Version } from './types.ts'

const MB = 1_000_000

const serving = (sizeMb: number, ports: readonly number[], readyAfterMs: number, stopMs: number): BuiltInProfile => ({
  sizeBytes: sizeMb * MB,
  readyAfterMs,
  serves: ports.map((port) => ({ port })),
  onTerm: { afterMs: stopMs, code: 0 },
})

const BUSYBOX: StockImage = {
  source: 'https://github.com/docker-library/busybox',
  repositories: ['docker.io/library/busybox', 'registry.k8s.io/busybox', 'registry.k8s.io/e2e-test-images/busybox'],
  variantTag: /(?:^|[-_.])busybox[\d.]*(?:$|[-_])/,
  shell: 'ash',
  missingTools: ['bash', 'dash'],
  hasStandaloneNslookup: ([major, minor = Infinity]) => major !== 1 || minor >= 29,
  // Its Dockerfile creates each missing home directory of /etc/passwd for its user.
  directoryOwners: {
    '/etc/network': 0,
    '/home': 65_534,
    '/lib64': 0,
    '/usr/sbin': 1,
    '/var/spool': 0,
    '/var/spool/mail': 8,
    '/var/www': 0,
  },
  profile: { sizeBytes: 2_130_616, entrypoint: ['sh'], toolsOnly: true, user: 0 },
}

const ALPINE: StockImage = {
  source: 'https://github.com/alpinelinux/docker-alpine',
  repositories: ['docker.io/library/alpine'],
  variantTag: /(?:^|[-_.])alpine[\d.]*(?:$|[-_])/,
  shell: 'ash',
  missingTools: ['bash', 'dash'],
  hasStandaloneNslookup: () => true,
  profile: { sizeBytes: 3.6 * MB, entrypoint: ['/bin/sh'], toolsOnly: true, user: 0 },
}

const DEBIAN: StockImage = {
  source: 'https://github.com/debuerreotype/docker-debian-artifacts',
  repositories: ['docker.io/library/debian'],
  shell: 'dash',
  missingTools: ['ash', 'busybox', 'nc', 'nslookup', 'usleep', 'wget'],
  profile: { sizeBytes: 48 * MB, entrypoint: ['bash'], toolsOnly: true, user: 0 },
}

const UBUNTU: StockImage = {
  ...DEBIAN,
  source: 'https://git.launchpad.net/cloud-images/+oci/ubuntu-base',
  repositories: ['docker.io/library/ubuntu'],
  profile: { sizeBytes: 30 * MB, entrypoint: ['/bin/bash'], toolsOnly: true, user: 0 },
}

const NGINX: StockImage = {
  source: 'https://github.com/nginx/docker-nginx',
  repositories: ['docker.io/library/nginx'],
  builtOn: DEBIAN,
  profile: { ...serving(72, [80], 50, 20), user: 0 },
  server: { process: 'nginx', start: startNginx(80) },
  web: NGINX_SERVER,
}

const POSTGRES: StockImage = {
  source: 'https://github.com/docker-library/postgres',
  repositories: ['docker.io/library/postgres'],
  builtOn: DEBIAN,
  profile: { ...serving(155, [5_432], 2_000, 100), user: 0 },
  server: { process: 'postgres', start: startPostgres },
  database: describePostgres,
}

const PG_VERSION_TAG = /(?:^|-)pg(\d+)/

const MYSQL_PROTOCOL = {
  nonHttpPort: 3_306,
  accounts: [
    { userVariables: [], defaultUser: 'root', passwordVariables: ['MARIADB_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD'] },
    { userVariables: ['MARIADB_USER', 'MYSQL_USER'], passwordVariables: ['MARIADB_PASSWORD', 'MYSQL_PASSWORD'] },
  ],
}
const MYSQL_INIT_VARIABLES = [
  'MYSQL_ROOT_PASSWORD',
  'MYSQL_ROOT_PASSWORD_FILE',
  'MYSQL_ALLOW_EMPTY_PASSWORD',
  'MYSQL_RANDOM_ROOT_PASSWORD',
]
const MYSQL_PASSWORDS = [['MYSQL_ROOT_PASSWORD'], ['MYSQL_PASSWORD']]

/** An option file, a cluster and options such as `--extra-port` open further ports. */
function startMariaDb(launch: ImageLaunch): ServerStart {
  const setting = findLastOption(launch, /--port[= ]|-P\s*/) ?? readVariable(launch, 'MYSQL_TCP_PORT')
  const hasOtherOptions = /--defaults-|wsrep|\w[-_]port\b/.test(launch.argv.join(' '))
  return listenOn(setting, 3_306, hasOtherOptions || mountsAny(launch, ['/etc/mysql', '/etc/my.cnf', '/etc/my.cnf.d']))
}

/** A configuration file, TLS, a cluster and a sentinel open further ports. */
function startRedis(launch: ImageLaunch): ServerStart {
  const [first] = launch.argv.filter((word, i) => i > 0 || /^-|\.conf$/.test(word))
  const hasConfigFile = first !== undefined && !first.startsWith('--')
  const hasOtherOptions = /--(?:tls-port|cluster-enabled|sentinel|include)\b/.test(launch.argv.join(' '))
  const usualPort = /(?:--|^\S*redis-)sentinel(?!\S)/.test(launch.argv.join(' ')) ? 26_379 : 6_379
  const start = listenOn(findLastOption(launch, /--port\s+/), usualPort, hasConfigFile || hasOtherOptions)
  const tlsPort = Number(findLastOption(launch, /--tls-port\s+/))
  return tlsPort > 0 ? { ...start, ports: [...(start.ports ?? []), tlsPort] } : start
}

/** The tag `8` follows the latest release of version 8. A tag without a version is assumed to have the volume. */
const hasRedisVolume = ([major = 0, minor = Infinity]: Version): boolean => major < 8 || (major === 8 && minor < 6)

export const STOCK_IMAGES: readonly StockImage[] = [
  // Base images
  BUSYBOX,
  ALPINE,
  DEBIAN,
  UBUNTU,

  // These interpreters install no SIGTERM handler, and Linux does not deliver unhandled signals to PID 1.
  {
    source: 'https://github.com/nodejs/docker-node',
    repositories: ['docker.io/library/node'],
    builtOn: DEBIAN,
    profile: { sizeBytes: 400 * MB, user: 0, onTerm: 'ignored' },
  },
  {
    source: 'https://github.com/docker-library/python',
    repositories: ['docker.io/library/python'],
    builtOn: DEBIAN,
    profile: { sizeBytes: 370 * MB, user: 0, onTerm: 'ignored' },
  },
  {
    source: 'https://github.com/GoogleContainerTools/distroless/tree/main/nodejs',
    repositories: ['*/distroless/nodejs*'],
    hasNodeEntryPoint: true,
  },
  {
    source: 'https://github.com/chainguard-images/images/tree/main/images/node',
    repositories: ['*/chainguard/node', '*/chainguard/node-lts'],
    hasNodeEntryPoint: true,
  },

  // Tools
  {
    source: 'https://github.com/kubernetes/kubernetes/tree/master/build/pause',
    repositories: ['registry.k8s.io/pause'],
    profile: { ...serving(0.3, [], 0, 1), exits: 'never', preloaded: true, user: 65_535 },
    server: { process: 'pause' },
  },
  {
    source: 'https://github.com/docker-library/hello-world',
    repositories: ['docker.io/library/hello-world'],
    profile: {
      sizeBytes: 0.01 * MB,
      user: 0,
      exits: { afterMs: 10, code: 0 },
      logs: [{ afterMs: 0, text: '\nHello from Docker!\n' }],
    },
  },
  {
    source: 'https://github.com/curl/curl-container',
    repositories: ['docker.io/curlimages/curl'],
    // The entry point runs its arguments as a command, or else passes them to curl.
    profile: {
      sizeBytes: 10 * MB,
      entrypoint: ['sh', '-c', 'case "$1" in -*|http*) exec curl "$@";; *) exec "$@";; esac', 'sh'],
    },
  },
  {
    source: 'https://github.com/kubernetes/kubernetes/tree/master/build/server-image/kubectl',
    repositories: ['registry.k8s.io/kubectl', 'docker.io/bitnami/kubectl', 'docker.io/rancher/kubectl'],
    profile: { entrypoint: ['kubectl'] },
  },
  {
    source: 'https://github.com/kubernetes/kubernetes/tree/master/test/images/agnhost',
    repositories: ['registry.k8s.io/e2e-test-images/agnhost'],
    // A Go program without a SIGTERM handler re-raises the signal, survives it as PID 1, and exits with code 2.
    profile: {
      sizeBytes: 53 * MB,
      user: 0,
      exits: 'never',
      entrypoint: ['/agnhost', 'pause'],
      onTerm: { afterMs: 1, code: 2 },
    },
  },
  {
    source: 'https://github.com/progrium/docker-stress',
    repositories: ['docker.io/progrium/stress'],
    stressProgram: 'stress',
  },
  {
    source: 'https://github.com/ColinIanKing/stress-ng',
    repositories: ['ghcr.io/colinianking/stress-ng'],
    stressProgram: 'stress-ng',
  },

  // Servers
  {
    source: 'https://github.com/coredns/coredns',
    repositories: ['docker.io/coredns/coredns', 'registry.k8s.io/coredns/coredns'],
    profile: serving(18, [53, 8_080, 8_181, 9_153], 0, 5_000),
    server: { process: 'coredns' },
  },
  NGINX,
  {
    source: 'https://github.com/nginx/docker-nginx-unprivileged',
    repositories: ['docker.io/nginxinc/nginx-unprivileged'],
    builtOn: DEBIAN,
    profile: { ...serving(72, [8_080], 50, 20), user: 101 },
    server: { process: 'nginx', start: startNginx(8_080) },
    web: {
      ...NGINX_SERVER,
      server: { ...NGINX_SERVER.server, port: 8_080 },
      writes: { cache: '/tmp/proxy_temp', pid: '/tmp/nginx.pid' },
    },
  },
  {
    source: 'https://github.com/docker-library/httpd',
    repositories: ['docker.io/library/httpd'],
    builtOn: DEBIAN,
    profile: { ...serving(58, [80], 50, 20), user: 0 },
    server: { process: 'httpd', command: 'httpd-foreground' },
    web: {
      server: { kind: 'apache', root: '/usr/local/apache2/htdocs', port: 80 },
      command: /^(?:\/usr\/local\/bin\/)?httpd-foreground$/,
      configPaths: ['/usr/local/apache2/conf'],
      pages: { 'index.html': '<html><body><h1>It works!</h1></body></html>\n' },
      writes: { pid: '/usr/local/apache2/logs/httpd.pid' },
    },
  },

  // Data stores
  POSTGRES,
  {
    source: 'https://github.com/postgis/docker-postgis',
    repositories: ['docker.io/postgis/postgis'],
    builtOn: POSTGRES,
  },
  {
    source: 'https://github.com/pgvector/pgvector',
    repositories: ['docker.io/pgvector/pgvector'],
    versionTag: PG_VERSION_TAG,
    builtOn: POSTGRES,
  },
  {
    source: 'https://github.com/timescale/timescaledb-docker',
    repositories: ['docker.io/timescale/timescaledb'],
    otherNames: ['timescaledb-ha'],
    excludedTag: /-bitnami$/,
    versionTag: PG_VERSION_TAG,
    builtOn: POSTGRES,
  },
  {
    source: 'https://github.com/docker-library/mysql',
    repositories: ['docker.io/library/mysql'],
    profile: { ...serving(230, [3_306], 10_000, 1_500), user: 0 },
    // MySQL takes its port as MariaDB does, but its plugins open further ports by default.
    server: { process: 'mysqld', start: (launch) => ({ ...startMariaDb(launch), mayHaveOtherPorts: true }) },
    database: {
      ...MYSQL_PROTOCOL,
      volumes: ['/var/lib/mysql'],
      directory: '/var/lib/mysql',
      passwords: MYSQL_PASSWORDS,
      initVariables: MYSQL_INIT_VARIABLES,
    },
  },
  {
    source: 'https://github.com/MariaDB/mariadb-docker',
    repositories: ['docker.io/library/mariadb'],
    profile: { ...serving(105, [3_306], 5_000, 500), user: 0 },
    server: { process: 'mariadbd', start: startMariaDb },
    database: {
      ...MYSQL_PROTOCOL,
      volumes: ['/var/lib/mysql'],
      directory: '/var/lib/mysql',
      passwords: [
        ['MARIADB_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD'],
        ['MARIADB_PASSWORD', 'MYSQL_PASSWORD'],
        ['MARIADB_ROOT_PASSWORD_HASH'],
        ['MARIADB_PASSWORD_HASH'],
      ],
      initVariables: [
        'MARIADB_ROOT_PASSWORD',
        'MARIADB_ROOT_PASSWORD_FILE',
        'MARIADB_ROOT_PASSWORD_HASH',
        'MARIADB_ROOT_PASSWORD_HASH_FILE',
        'MARIADB_ALLOW_EMPTY_ROOT_PASSWORD',
        'MARIADB_RANDOM_ROOT_PASSWORD',
        ...MYSQL_INIT_VARIABLES,
      ],
    },
  },
  {
    source: 'https://github.com/docker-library/mongo',
    repositories: ['docker.io/library/mongo'],
    profile: { ...serving(275, [27_017], 1_000, 100), user: 0 },
    server: { process: 'mongod' },
    database: {
      volumes: ['/data/db', '/data/configdb'],
      directory: '/data/db',
      passwords: [['MONGO_INITDB_ROOT_PASSWORD']],
      accounts: [{ userVariables: ['MONGO_INITDB_ROOT_USERNAME'], passwordVariables: ['MONGO_INITDB_ROOT_PASSWORD'] }],
    },
  },
  {
    source: 'https://github.com/redis/docker-library-redis',
    repositories: ['docker.io/library/redis'],
    otherNames: ['redis-stack', 'redis-stack-server'],
    builtOn: DEBIAN,
    profile: { ...serving(45, [6_379], 100, 20), user: 0 },
    server: { process: 'redis-server', start: startRedis },
    // Redis reads its password at every start.
    database: (version) => ({
      volumes: hasRedisVolume(version) ? ['/data'] : [],
      directory: '/data',
      passwords: [],
      nonHttpPort: 6_379,
      mayBeCache: true,
    }),
  },
  {
    source: 'https://github.com/docker-library/memcached',
    repositories: ['docker.io/library/memcached'],
    isDataStore: true,
    profile: serving(32, [11_211], 0, 10),
    server: { process: 'memcached' },
  },
  {
    source: 'https://github.com/docker-library/rabbitmq',
    repositories: ['docker.io/library/rabbitmq'],
    profile: { ...serving(110, [5_672, 15_672], 5_000, 2_000), user: 0 },
    server: { process: 'beam.smp', command: 'rabbitmq-server' },
    database: {
      volumes: ['/var/lib/rabbitmq'],
      directory: '/var/lib/rabbitmq/mnesia',
      getNodeFolder: (variables) => variables['RABBITMQ_NODENAME'] ?? `rabbit@${variables['HOSTNAME']}`,
      passwords: [['RABBITMQ_DEFAULT_PASS']],
      nonHttpPort: 5_672,
      accounts: [{ userVariables: ['RABBITMQ_DEFAULT_USER'], passwordVariables: ['RABBITMQ_DEFAULT_PASS'] }],
      mayBeCache: true,
    },
  },
  {
    source: 'https://github.com/minio/minio',
    repositories: ['docker.io/minio/minio', 'quay.io/minio/minio'],
    database: {
      volumes: ['/data'],
      directory: '/data',
      serverCommand: /^(?:\S*minio )?server (?:--[\w-]*address[ =]\S+ )*(\/\S+)(?: --[\w-]+(?:[ =]\S+)?)*$/,
      passwords: [],
    },
  },
  {
    source: 'https://github.com/apache/kafka/tree/trunk/docker',
    repositories: ['docker.io/apache/kafka'],
    otherNames: ['cp-kafka'],
    // Any setting in a variable makes `KafkaDockerWrapper` drop the image's server.properties. Kafka's own default for
    // `log.dir` then applies, although the image declares a volume for the data.
    database: {
      volumes: ['/etc/kafka/secrets', '/var/lib/kafka/data', '/mnt/shared/config'],
      directory: '/tmp/kafka-logs',
      directoryVariables: ['KAFKA_LOG_DIRS', 'KAFKA_LOG_DIR'],
      requiredVariable: 'KAFKA_PROCESS_ROLES',
      passwords: [],
      mayBeCache: true,
    },
  },
  {
    source: 'https://github.com/ClickHouse/ClickHouse/tree/master/docker/server',
    repositories: [
      'docker.io/library/clickhouse',
      'docker.io/clickhouse/clickhouse-server',
      'docker.io/yandex/clickhouse-server',
    ],
    database: { volumes: ['/var/lib/clickhouse'], directory: '/var/lib/clickhouse', passwords: [] },
  },
  {
    source: 'https://github.com/docker-library/cassandra',
    repositories: ['docker.io/library/cassandra'],
    database: {
      volumes: ['/var/lib/cassandra'],
      directory: '/var/lib/cassandra/data',
      link: '/opt/cassandra/data',
      passwords: [],
    },
  },
  {
    source: 'https://github.com/apache/couchdb-docker',
    repositories: ['docker.io/library/couchdb'],
    database: { volumes: ['/opt/couchdb/data'], directory: '/opt/couchdb/data', passwords: [] },
  },
  {
    source: 'https://github.com/neo4j/docker-neo4j',
    repositories: ['docker.io/library/neo4j'],
    database: {
      volumes: ['/data', '/logs'],
      directory: '/data/databases',
      link: '/var/lib/neo4j/data',
      directoryVariables: ['NEO4J_server_directories_data', 'NEO4J_dbms_directories_data'],
      passwords: [],
    },
  },
  {
    source: 'https://github.com/qdrant/qdrant',
    repositories: ['docker.io/qdrant/qdrant'],
    database: {
      volumes: [],
      directory: '/qdrant/storage',
      directoryVariables: ['QDRANT__STORAGE__STORAGE_PATH'],
      passwords: [],
    },
  },
  {
    source: 'https://github.com/bitnami/containers/tree/main/bitnami/postgresql',
    repositories: ['docker.io/bitnami/postgresql'],
    database: {
      nonHttpPort: 5_432,
      accounts: [
        {
          userVariables: ['POSTGRESQL_USERNAME', 'POSTGRES_USER'],
          passwordVariables: ['POSTGRESQL_PASSWORD', 'POSTGRES_PASSWORD'],
        },
      ],
      volumes: ['/bitnami/postgresql', '/docker-entrypoint-initdb.d', '/docker-entrypoint-preinitdb.d'],
      directory: '/bitnami/postgresql/data',
      directoryVariables: ['POSTGRESQL_DATA_DIR', 'POSTGRES_DATA_DIR', 'PGDATA'],
      passwords: [
        ['POSTGRESQL_PASSWORD', 'POSTGRES_PASSWORD'],
        ['POSTGRESQL_POSTGRES_PASSWORD', 'POSTGRES_POSTGRES_PASSWORD'],
      ],
    },
  },
  {
    source: 'https://github.com/bitnami/containers/tree/main/bitnami/mysql',
    repositories: ['docker.io/bitnami/mysql'],
    database: { ...MYSQL_PROTOCOL, volumes: [], directory: '/bitnami/mysql/data', passwords: MYSQL_PASSWORDS },
  },
  {
    source: 'https://github.com/bitnami/containers/tree/main/bitnami/mariadb',
    repositories: ['docker.io/bitnami/mariadb'],
    database: {
      ...MYSQL_PROTOCOL,
      volumes: [],
      directory: '/bitnami/mariadb/data',
      passwords: [['MARIADB_ROOT_PASSWORD'], ['MARIADB_PASSWORD']],
    },
  },
  {
    source: 'https://github.com/bitnami/containers/tree/main/bitnami/mongodb',
    repositories: ['docker.io/bitnami/mongodb'],
    database: {
      volumes: [],
      directory: '/bitnami/mongodb/data/db',
      passwords: [['MONGODB_ROOT_PASSWORD'], ['MONGODB_PASSWORD'], ['MONGODB_EXTRA_PASSWORDS']],
    },
  },
  // Of these, the simulator knows only that they are not the user's application.
  {
    source: 'https://hub.docker.com',
    repositories: [],
    otherNames: [
      'cp-zookeeper',
      'elasticsearch',
      'etcd',
      'influxdb',
      'meilisearch',
      'nats',
      'opensearch',
      'pgbouncer',
      'valkey',
      'zookeeper',
    ],
    isDataStore: true,
  },
]
