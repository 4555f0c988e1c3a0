import { expect, test } from 'vitest'
import type { Service } from '#protocol/objects'
import { clusterHost, isUnknownHost } from '#runtime/lint/references/hosts'
import { appPod } from '#test/support/network-policies'
import {
  type Case,
  database,
  describeBroken,
  GATEWAY_API,
  NETWORKING_API,
  object,
  service,
  workload,
} from './fixtures.ts'

const labels = { app: 'db' }
const SERVICES = [
  service('db', { ports: [{ port: 5432 }] }),
  service('peers', { clusterIP: 'None' }),
  service('mail', { type: 'ExternalName' }),
  service('other/cache'),
]

function client(variable: string, pod = {}) {
  const [name, value] = variable.split(/=(.*)/s)
  return workload('web', { kind: 'StatefulSet', container: { env: [{ name, value }] }, pod })
}

test.each([
  'DB_HOST=bd',
  'PGHOST=bd',
  'DB_HOST=bd\n',
  'DB_HOST_NAME=bd',
  'MONGO_HOSTNAME=bd',
  'DB=user=shop host=bd dbname=shop',
  'ConnectionStrings__Shop=Server=bd;Database=shop',
  'DB=postgres://u:a/b@bd/shop',
  'DB_DSN=u:p@tcp(bd:3306)/shop',
  'DB=nats://u:p@bd,nats://u:p@db',
  'API=dns:///api:9000',
  'DB_SERVER=bd',
  'DB_HOST=cache',
  'DB=postgres://u:p@bd/shop',
  'DB=jdbc:postgresql://bd:5432/shop',
  'API=grpc://api:9000',
  'API_ADDR=api:9000',
  'Redis__ConnectionString=redis-master:6379',
  'ConnectionStrings__Cache=db:5432,replica:7000,password=x',
  'CACHE_CONN_STR=replica:7000',
  'Redis__Configuration=redis-master:6379,ssl=false',
  'KAFKA_BROKERS=db:5432,kafka:9092',
  'DB_HOST=db.prod',
  'DB_HOST=bd.default',
  'DB_HOST=db.svc.cluster.local',
  'DB_URL=bd.other.svc.cluster.local',
  'DB=bd.default.svc:5432',
  'DB_HOST=web-0.pears',
  'DB_HOST=web-0.peers.prod',
])('%s leads nowhere', (variable) => {
  expect(describeBroken(clusterHost, [...SERVICES, client(variable)])).toContain('that Service never existed')
})

test.each([
  'DB_HOST=db',
  'DB=postgres://u:p@ss!word@db/shop',
  'DB=postgres://u:12/ab@db/shop',
  'DB_DSN=u:1234!@tcp(db:5432)/shop',
  'API=http://db/users/a@b',
  'DB=Server=db;Database=shop',
  'TAGS=env=prod host=a',
  'SHARD_URL=http://shard-%d',
  'DB_HOST=cache.other',
  'DB_ADDR=db.default.svc.cluster.local.:5432',
  'DB_ADDR=web-0.peers:1',
  'DB_ADDR=web-0.db:1',
  'DB_ADDR=peers:1',
  'DB_ADDR=mail:25',
  'DB_HOST=web-0',
  'DB_HOST=db.io',
  'DB_HOST=db.local',
  'DB_HOST=a.db.prod',
  'DB_HOST=acme.dev',
  'DB_HOST=acme-1.dev',
  'DB_HOST=localhost',
  'DB_HOST=10.0.0.1',
  'DB_HOST=$(OTHER)',
  'USE_HOST=true',
  'BIND_HOST=eth0',
  'RABBITMQ_VHOST=shop',
  'HOST=shop',
  'WEB_SERVER=puma',
  'DB=postgres:16',
  'POSTGRES=postgres:16',
  'ConnectionStrings__Db=db:5432,password=secret:1234',
  'REDIS_PASSWORD=secret:6379',
  'DB_CONN_STR=root:1234@tcp(db:5432)/shop',
  'DB_CONN_STR=root:1234@db:5432/shop',
  'DB_CONN_STR=root:12,34@db:5432/shop',
  'IMAGE_URL=postgres:16',
  'BUCKET_URL=s3://files',
  'APP_URL=shop://open',
  'NO_PROXY=a.b.svc:80',
  'CORS_ORIGINS=http://shop',
  'DOMAIN=default.svc.cluster.local',
  'DB_URL=${URL:-postgres://bd}',
  'CONFIG=upstream a {}\nproxy_pass http://a;',
])('%s is not reported', (variable) => {
  expect(describeBroken(clusterHost, [...SERVICES, client(variable)])).toBe('')
})

test.each<Case>([
  ['nothing', true, []],
  ['an operator', false, [database('db')]],
  [
    'the Prometheus operator',
    false,
    [client('URL=http://prometheus-operated'), object('monitoring.coreos.com/v1', 'Prometheus', 'main')],
  ],
  ['an alias', false, [client('DB_HOST=db', { hostAliases: [{ hostnames: ['db'] }] })]],
  ['a search domain', false, [client('DB_HOST=db', { dnsConfig: { searches: ['corp'] } })]],
  ['only resolver options', true, [client('DB_HOST=db', { dnsConfig: { options: [{ name: 'edns0' }] } })]],
  ['a name server', false, [client('DB_HOST=db', { dnsConfig: { nameservers: ['10.0.0.1'] } })]],
  ['the name of the pod', false, [client('DB_HOST=db', { hostname: 'db' })]],
  ['a node', false, [object('v1', 'Node', '/db-rw')]],
  ['an Ingress', false, [object(NETWORKING_API, 'Ingress', 'a', { spec: { rules: [{ host: 'db-rw' }] } })]],
  ['an HTTPRoute', false, [object(GATEWAY_API, 'HTTPRoute', 'a', { spec: { hostnames: ['db-rw'] } })]],
])('a host with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(clusterHost, [client('DB_HOST=db-rw'), ...objects]) !== '').toBe(isBroken)
})

test.each<Case>([
  ['no selected workload', false, [workload('sql')]],
  ['a StatefulSet that may grow', false, [workload('pg', { labels, kind: 'StatefulSet' }), workload('a', { labels })]],
  ['another StatefulSet', true, [workload('sql', { labels, kind: 'StatefulSet' })]],
  ['a Deployment', true, [workload('pg', { labels })]],
  ['a hostname', false, [workload('sql', { labels, pod: { hostname: 'pg-12' } })]],
  ['an operator', false, [workload('sql', { labels }), database('pg')]],
])('the host of a pod with %s is broken: %s', (_, isBroken, objects) => {
  const all = [client('DB_HOST=pg-12.peers'), service('peers', { clusterIP: 'None', selector: labels }), ...objects]
  expect(describeBroken(clusterHost, all).includes('default/peers selects no pod with that hostname')).toBe(isBroken)
})

test('only the name of a pod under a Service with a selector needs that pod', () => {
  const isUnknown = (host: string, spec: object) =>
    isUnknownHost(appPod('web'), host, {
      services: [service('db', spec) as Service],
      otherHosts: [],
      listPods: () => [],
    })
  expect(isUnknown('db-0.db', { clusterIP: 'None', selector: labels })).toBe(true)
  expect(isUnknown('db', { clusterIP: 'None', selector: labels })).toBe(false)
  expect(isUnknown('db-0.db', { clusterIP: 'None' })).toBe(false)
})

test('an external host resolves', () => {
  expect(describeBroken(clusterHost, [client('DB_HOST=db')], { externalHosts: ['db'] })).toBe('')
})

test('the problem shows the address without its credentials', () => {
  expect(describeBroken(clusterHost, [...SERVICES, client('DB=postgres://u:p@db:5433')])).toBe(
    'names db:5433 in the variable DB, but the Service default/db never had that port (ports: 5432)',
  )
  expect(
    describeBroken(clusterHost, [
      object('v1', 'Secret', 'db', { data: { URL: btoa('postgres://u:p@db/shop') } }),
      workload('web', { container: { envFrom: [{ secretRef: { name: 'db' } }] } }),
    ]),
  ).toBe('names db in the variable URL, but that Service never existed (Services: none)')
})

function describeFile(text: string): string {
  const proxy = workload('proxy', {
    container: { volumeMounts: [{ name: 'v', mountPath: '/etc/proxy' }] },
    pod: { volumes: [{ name: 'v', configMap: { name: 'proxy' } }] },
  })
  const data = { 'a.conf': text, 'b.conf': 'upstream pool { server db:5432; }' }
  return describeBroken(clusterHost, [...SERVICES, proxy, object('v1', 'ConfigMap', 'proxy', { data })])
}

test.each([
  ['location / { proxy_pass http://ui:80; }', 'ui:80 in the file /etc/proxy/a.conf, but that Service never existed'],
  ['proxy_pass http://ui/app/;', 'never existed'],
  ['proxy_pass http://db;', 'never had that port'],
  ['fastcgi_pass php:9000;', 'never existed'],
  ['upstream api {\n  server db:8080 max_fails=3;\n}', 'never had that port'],
  ['backend api\n  server one api:8080 check', 'never existed'],
  ['reverse_proxy /api/* api:8080', 'never existed'],
  ['ProxyPass "/" "http://api:8080/"', 'never existed'],
  ['datasources:\n  - url: http://loki:3100', 'never existed'],
  ['spring.datasource.url=jdbc:postgresql://bd:5432/shop', 'never existed'],
  ['{"endpoint": "tempo.other.svc:4317"}', 'never existed'],
])('the file %j leads nowhere', (text, problem) => {
  expect(describeFile(text)).toContain(problem)
})

test.each([
  'proxy_pass http://db:5432;',
  'proxy_pass http://pool;',
  'proxy_pass http://pool/api$request_uri;',
  'proxy_pass http://$backend;',
  'proxy_pass http://${API_HOST}:80;',
  'proxy_pass http://localhost:8080;',
  'proxy_pass https://example.com;',
  'fastcgi_pass unix:/run/php.sock;',
  '# proxy_pass http://old;',
  'server_name shop;',
  'url: ${DB_URL:postgres://bd:5432}',
  'root_url: http://grafana',
  'listen_address: eth0:80',
  'listenAddress: eth0:80',
  '{"redirectUri": "http://shop/callback", "publicUrl": "http://shop"}',
  'image: postgres:16',
  'db_host = config',
])('the file %j is not reported', (text) => {
  expect(describeFile(text)).toBe('')
})

test.each([
  [['--redis-url=redis://cache:6379'], true],
  [['--db-addr', 'db:5433'], true],
  [['--db-addr', 'db:5432'], false],
  [['--web.external-url=http://prometheus'], false],
])('the arguments %j lead nowhere: %s', (args, isBroken) => {
  expect(describeBroken(clusterHost, [...SERVICES, workload('web', { container: { args } })]) !== '').toBe(isBroken)
})

test.each([
  ["socket.create_connection(('postgres', 5432), 3)", true],
  ['s.connect(("db", 5433))', true],
  ["socket.create_connection(('db', 5432), 3)", false],
  ["socket.create_connection(('localhost', 5432))", false],
  ["socket.create_connection(('db.example.com', 5432))", false],
  ['socket.create_connection((host, 5432))', false],
])('a command with %s names a missing address: %s', (code, isBroken) => {
  const container = { command: ['python', '-c', code] }
  expect(describeBroken(clusterHost, [...SERVICES, workload('web', { container })]) !== '').toBe(isBroken)
})
