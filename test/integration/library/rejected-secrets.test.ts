/** No error quotes a Secret value, even if the value is never parsed or stored. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { beforeEach, expect, test } from 'vitest'
import { parseJsonInput, parseYamlInput } from '#base/encoding/syntax-errors'
import { listBases } from '#cli/input/kustomize-audit'
import { filterText, resetFilter } from '#cli/output/filter'
import { type Cluster, createCluster } from '#cli/public-api/index'
import { loadMachine } from '#cli/testing/test-files/machine'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { createTempDirectory } from '#test/support/cli'

const VALUE = 'Walrus-4417'
const CREATE = 'create secret generic login'
const HEAD = 'apiVersion: v1\nkind: Secret\nmetadata: { name: old }\n'
const directory = createTempDirectory()
const cluster = createCluster({ nodes: 0 })
const { kubectl } = cluster
cluster.apply(HEAD)
beforeEach(resetFilter)

function write(name: string, content: string): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

function expectRejection(run: () => unknown, reason: string): void {
  let stack = 'no error'
  try {
    run()
  } catch (error) {
    stack = `${(error as Error).message}\n${(error as Error).stack}`
  }
  expect(stack).toContain(reason)
  expect(stack).not.toContain('Walrus')
  expect(stack).not.toContain(btoa(VALUE))
}

test.each<[string | string[], string]>([
  [`${CREATE} --from-literal=a=${VALUE} -o yaml | kubectl apply -f -`, 'unquoted "|" in "create secret …"'],
  [`${CREATE} --from-literal='a=${VALUE}`, 'unterminated'],
  [`${CREATE} -o --from-literal=a=${VALUE}`, 'invalid argument "--from-literal=…"'],
  ['echo walrus | kubectl apply -f -', 'unquoted "|" in "echo …"'],
  [`--password ${VALUE} get pods`, '--password is not simulated'],
  [`create secret a=${VALUE}`, 'unknown command "a=…"'],
  [`apply -f https://me:${VALUE}@example.com/a.yaml`, 'no network'],
  [[`${CREATE} --from-literal=a=${VALUE}`], 'unknown command "create …"'],
  [['patch', 'secret/old', `--patch {"data":{"a":"${VALUE}"}}`], 'unknown flag --patch …'],
  [['create', undefined as never, `--from-literal=a=${VALUE}`], 'array of strings'],
])('the library and the inspector cannot parse %s', (line, reason) => {
  expectRejection(() => kubectl(line), reason)
  // The inspector sends only text.
  if (typeof line !== 'string') return
  expectRejection(() => new LiveSession(cluster.fork(), () => undefined).execute({ type: 'kubectl', line }), reason)
})

test.each([
  [`${CREATE} --from-literal=a=b --from-literal ${VALUE}`, 'invalid --from-literal number 2'],
  [`${CREATE} --from-literal=a=the ${VALUE}`, 'exactly one NAME'],
  [`${CREATE} --from-literal=a=b --from-literal=a=${VALUE},a=b`, 'another key by that name'],
  [`patch secret old -p {stringData: {a: ${VALUE} }}`, 'unable to parse'],
  [`patch secert/old -p 'stringData: {a: ${VALUE}}'`, 'resource type "secert"'],
  [`patch secret/old -p 'stringData: {a: [${VALUE}]}'`, '<redacted>'],
  [`patch secret/old -p 'data: {a: ${VALUE}}'`, 'base64'],
  [`patch secret/old --type=json -p '[{op: add, path: /data, value: ${VALUE}}]'`, '<redacted>'],
  [`exec none -- kubectl ${CREATE} --from-literal=a=${VALUE}`, 'not found'],
  [`exec none -- mysql --password=${VALUE} db`, '--password=<redacted>'],
  [`exec none -- app --password ${VALUE} shown`, 'shown'],
  [`exec none -- app --db-dsn ${VALUE} signingKey=${VALUE}-2`, 'signingKey=<redacted>'],
  ['exec none -- app key=colour bypass=cache --use-token=true', 'key=colour bypass=cache --use-token=true'],
  [`exec none -- mysql -u root -p${VALUE}`, '-p<redacted>'],
  [`exec none -- sh -c 'PGPASSWORD="${VALUE}" psql'`, 'PGPASSWORD=<redacted>'],
  [`exec none -- sh -c 'PGPASSWORD=$OTHER psql'`, '$OTHER psql'],
  [`exec none -- redis-cli -a ${VALUE} ping`, 'ping'],
  [`exec none -- curl -u me:${VALUE} http://you:${VALUE}2@web`, 'me:<redacted>'],
  [`run A --image=a -- curl -H 'Authorization: Bearer ${VALUE}'`, 'Bearer <redacted>'],
  [`exec none -- env /bin/kubectl ${CREATE} --from-literal=a=${VALUE}`, 'a=<redacted>'],
  [`exec none -- kubectl ${CREATE} --from-literal=a=${VALUE} --append-hash`, 'not found'],
  [`${CREATE} -n --from-literal=a=${VALUE}`, 'not found'],
  [`${CREATE} --from-literal a:${VALUE}=`, 'a valid config key'],
  [`create secret generic old --from-literal ${VALUE}==`, '"old" already exists'],
  [`create secret generic a=${VALUE}`, 'RFC 1123'],
  [`patch old -p 'stringData: {a: ${VALUE}}'`, 'no name was specified'],
  [`patch old secret -p 'data: {a: ${VALUE}}'`, 'resource type "old"'],
  [`patch secret 'data: {a: ${VALUE}}'`, 'must specify one of'],
  [`${CREATE} --from-file=a=${VALUE}`, '--from-file=a=<redacted>'],
  [`${CREATE} --from-file=${VALUE.repeat(40)}`, 'does not exist'],
  [`${CREATE} --from-file=a=missing.txt`, '"missing.txt" does not exist'],
  [`${CREATE} --from-env-file=a=${VALUE}`, 'was given content'],
  [`apply -f '{"kind":"Secret","stringData":{"a":"${VALUE}"}}'`, 'was given content'],
  [`apply -f '${HEAD}stringData:\n  a: ${VALUE}'`, 'was given content'],
  ['apply -f missing', '"missing" does not exist'],
  [`patch secret old --patch-file 'stringData: {a: ${VALUE}}'`, 'was given content'],
  [`create secret tls a --cert=${VALUE} --key=${VALUE}-2`, 'does not exist'],
  [`create secret docker-registry old --docker-username=a --docker-password ${VALUE}`, 'already exists'],
  [`set env deploy/none MODE=public PASSWORD=${VALUE}`, 'MODE=public'],
  [`set env deploy/none BYPASS=cache TOKEN_TTL=3600 SESSION_COOKIE=${VALUE}`, 'BYPASS=cache TOKEN_TTL=3600'],
  [`set env deploy/none MAX_TOKENS=4096 API_TOKEN=${VALUE}`, 'MAX_TOKENS=4096'],
  [`create configmap a -n none --from-literal=password=${VALUE}`, 'password=<redacted>'],
  [`set env deploy/none DB_PW=${VALUE}`, 'DB_PW=<redacted>'],
  [`set env deploy/none -e DB=postgres://me:${VALUE}@db`, 'DB=<redacted>'],
  [`set env deploy/none PASSWORD=the ${VALUE}`, 'must be specified before'],
  [`run a --env=API_TOKEN=${VALUE}`, 'API_TOKEN=<redacted>'],
  [`patch secret old ${VALUE} -p {}`, 'Secret number 2'],
  [`patch secret/old ${VALUE} -p {}`, 'unlike number 2'],
  ['label secret none a=public', 'a=public'],
  [`patch service/none -p '{"a":"public"}'`, '{"a":"public"}'],
])('%s fails', (line, reason) => expectRejection(() => kubectl(line), reason))

test.each([
  [`${CREATE} --from-env-file`, `# comment\na=b\n${VALUE}`, 'invalid line 3 of'],
  [`${CREATE} --from-env-file`, `a: ${VALUE}==`, 'a valid config key'],
  ['patch secret/old --patch-file', `data: {a: ${VALUE}}`, 'base64'],
  ['apply -f', `${HEAD}data: {a: ${VALUE}}`, 'base64'],
  ['create -f', `${HEAD}stringData: {a=${VALUE}: b}`, 'a valid config key'],
])('%s rejects the file %j', (line, content, reason) => {
  expectRejection(() => kubectl(`${line} ${write('input', content)}`), reason)
})

test.each([`*${VALUE}`, `|${VALUE}`, `>${VALUE}`, `!a!${VALUE}`, `"\\U${VALUE}"`, `]${VALUE}`, `@${VALUE}`])(
  'the error for the YAML value %s has only its position',
  (value) => {
    const text = `${HEAD}stringData:\n  a: ${value}\n`
    expectRejection(() => cluster.apply(text), 'manifest:5:')
    expectRejection(() => kubectl('apply -f -', { stdin: text }), 'STDIN:5:')
    expectRejection(() => kubectl(['patch', 'secret/old', '-p', text]), 'line 5, column')
  },
)

test('YAML input may have aliases', () => expect(parseYamlInput('[&a 1, *a]')).toEqual([1, 1]))

test('malformed JSON is not quoted', () => {
  expectRejection(() => parseJsonInput(`{"a":${VALUE}}`), 'malformed JSON')
  expectRejection(() => parseJsonInput(`{"a":"${VALUE}"\n x}`), 'line 2, column 2')
})

test("the malformed JSON of a machine's file is not quoted", async () => {
  await expect(loadMachine(write('machine.json', `{"a":${VALUE}}`))).rejects.toThrow(/: truncated or malformed JSON$/)
})

test('the typed methods do not quote their arguments', () => {
  const body = { data: { a: VALUE } }
  const text = `${HEAD}data: {a: ${VALUE}}`
  const request = { verb: 'patch', resource: 'secrets', namespace: 'default', name: 'old', patchType: 'merge' } as const
  expectRejection(() => kubectl.patch('secret/old', JSON.stringify(body) as never), 'a patch must be an object')
  expectRejection(() => kubectl('apply -f -', text as never), 'options must be an object')
  expectRejection(() => kubectl.delete(body as never), 'an object without a kind and a name')
  expectRejection(() => kubectl.request({ ...request, body }), 'base64')
  expectRejection(() => kubectl('apply -f -', { stdin: text }), 'The request is invalid: patch')
  expectRejection(() => cluster.apply(text), 'base64')
})

test.each([
  [`${CREATE} --from-file=key=`, VALUE],
  [`${CREATE} --from-env-file=`, `# a=public\nnamespace=public\na=${VALUE}`],
  ['patch secret/old --patch-file=', `{metadata: {labels: {a: public}}, data: {a: ${btoa(VALUE)}}}`],
  ['create -f ', `${HEAD.replace('Secret', 'ConfigMap')}data: {a: public}\n---\n${HEAD}stringData: {a: ${VALUE}}`],
])('the output filter learns only the Secret data from a dry run of %s', (line, content) => {
  kubectl(`${line}${write('input', content)} --dry-run=client`)
  expect(filterText(`${VALUE} public`)).toBe('<redacted> public')
})

test.each([
  ['the literals of a secretGenerator', `secretGenerator: [{literals: [a=${VALUE}]}]`],
  ['an inline patch of a Secret', `patches: [{patch: ${JSON.stringify(`${HEAD}stringData: {a: ${VALUE}}`)}}]`],
])('the output filter knows %s before kustomize runs', (_, field) => {
  write('kustomization.yaml', `${field}\nconfigMapGenerator: [{literals: [a=public]}]`)
  listBases(directory)
  expect(filterText(`${VALUE} public`)).toBe('<redacted> public')
})

test.each<[string, (cluster: Cluster) => unknown]>([
  ['a flag', ({ kubectl }) => kubectl(`get pods -o ${VALUE}`)],
  ['a verb', ({ kubectl }) => kubectl.attempt([VALUE])],
  ['the argument of a method', ({ kubectl }) => kubectl.scale('deploy/web', VALUE as never)],
  ['a patch', ({ kubectl }) => kubectl.patch('secret/old', `the ${VALUE}` as never)],
])('an error hides the value of a stored Secret that is passed as %s', (_, run) => {
  const fork = cluster.fork()
  fork.kubectl(`${CREATE} --from-literal=a=${VALUE}`)
  expect(() => run(fork)).toThrow(expect.toSatisfy((error) => !inspect(error).includes(VALUE)))
  expectRejection(() => run(fork), '<redacted>')
})
