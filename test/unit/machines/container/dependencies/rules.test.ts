import { expect, test } from 'vitest'
import {
  listBehaviourAnnotationErrors,
  mayDropDependency,
  parseBehaviourAnnotation,
} from '#api/meta/behaviour-annotation'
import {
  addToSummary,
  findCallFailure,
  isCalledFor,
  resolveDependencies,
  toDependencyCause,
} from '#machines/container/dependencies/rules'
import type { RequestFinished, RequestResult } from '#machines/container/network/types'

test('a dependency gets its variables and defaults', () => {
  expect(
    resolveDependencies(['$(HOST):$(PORT)'], { HOST: 'db', PORT: '5432' }, { runsToCompletion: true }).declared[0],
  ).toEqual({
    destination: 'db:5432',
    target: { host: 'db', port: 5432 },
    atStart: true,
    timeoutMs: 5_000,
  })
  const options = { paths: ['/'], atStart: false, timeoutMs: 1 }
  expect(resolveDependencies([{ url: 'db:1', ...options }], {}, { runsToCompletion: true }).declared[0]).toMatchObject(
    options,
  )
})

test.each([
  [{ HOST: 'db' }, '$(PORT)', 'the container has no variable PORT'],
  [{ HOST: '', PORT: '1' }, '$(HOST), $(PORT)', 'the address is neither a URL nor host:port'],
])('with %j, the call is named %s', (variables, destination, problem) => {
  expect(resolveDependencies(['me:secret@$(HOST):$(PORT)'], variables).declared[0]).toMatchObject({
    destination,
    target: { problem },
  })
})

test.each([
  [undefined, { target: '/' }, false, true],
  [undefined, { target: '/', isProbe: true }, false, false],
  [undefined, undefined, false, false],
  [undefined, undefined, true, true],
  [['*'], undefined, true, false],
  [['/a', '/is/ready'], { target: 'is/ready?full=1', isProbe: true }, false, true],
  [['/ready'], { target: '/ready' }, false, true],
  [['/ready'], { target: '/readyz' }, true, false],
])('paths %j, request %j, from a dependent %s: called is %s', (paths, request, isFromDependent, expected) => {
  expect(isCalledFor({ paths }, request, isFromDependent)).toBe(expected)
})

const DENIED = { hop: 'network-policy', error: 'timeout', reason: 'denied', policies: ['a/deny'] } as const

test.each([
  [499, undefined],
  [500, DENIED],
  [undefined, DENIED],
])('the status %s gives the failure %j', (status, expected) => {
  expect(findCallFailure({ status, failure: DENIED } as unknown as RequestResult)).toBe(expected)
})

test('a cause keeps the end of the last call', () => {
  const api = { workload: 'Deployment/a/api', pod: 'a/api-1', destination: 'db:5432' }
  const web = { workload: 'Deployment/a/web', pod: 'a/web-1', destination: 'api:80' }
  const inner = toDependencyCause(api, { ...DENIED, object: 'Pod/a/db-0', faultId: 3 })
  expect(toDependencyCause(web, { ...inner, error: 'status' })).toEqual({
    hop: 'container',
    reason: 'web → api → db:5432: denied',
    object: 'Pod/a/db-0',
    faultId: 3,
    dependency: { calls: [web, api], hop: 'network-policy', reason: 'denied', policies: ['a/deny'] },
  })
  expect(toDependencyCause(api, { ...DENIED, refusedPort: 5432 })).toMatchObject({
    reason: 'api → db:5432: denied',
    refusedPort: 5432,
  })
  expect(Object.keys(toDependencyCause(api, DENIED))).toEqual(['hop', 'reason', 'dependency'])
})

test('a summary keeps what any of its calls has reported', () => {
  const finish = (records: number, { delayReason, ...fields }: { delayReason?: string } = {}) =>
    ({ result: { records: Array.from({ length: records }), delayReason }, ...fields }) as unknown as RequestFinished
  const reported = { isStateful: true, delayReason: 'CPU', endpointCount: 3 }
  expect(addToSummary(addToSummary({}, finish(1, reported)), finish(2))).toEqual(reported)
  expect(addToSummary({}, finish(2))).toEqual({ endpointCount: 2 })
})

test.each([
  ['dependsOn: []', []],
  ['{"dependsOn": ["http://api", "db:1"], "cpu": 1}', [{ url: 'http://api' }, { url: 'db:1' }]],
  [
    'dependsOn: http://api?a=b $(DB) paths=/a*|/b atStart=true timeout=2s',
    [{ url: 'http://api?a=b' }, { url: '$(DB)', paths: ['/a*', '/b'], atStart: true, timeoutMs: 2_000 }],
  ],
  [
    'dependsOn: a:1 atStart=false\ncpu: 1\ndependsOn: b:2 paths=',
    [
      { url: 'a:1', atStart: false },
      { url: 'b:2', paths: [] },
    ],
  ],
])('the annotation %j declares dependencies', (annotation, expected) => {
  expect(parseBehaviourAnnotation(annotation).dependsOn).toEqual(expected)
})

test.each([
  'api',
  'paths=/ a:1',
  'a:1 atStart=yes',
  'a:1 timeout=soon',
  'postgres://u:a,hunter2@db',
  'me:hunter2@a:1 retries=1',
])('the annotation dependsOn: %s is invalid', (value) => {
  expect(listBehaviourAnnotationErrors(`dependsOn: ${value}`)).toEqual([expect.not.stringContaining('hunter2')])
})

test.each([
  ['dependsOn: db', true],
  ['dependsOn: db:5432 timeout=soon', true],
  ['depends_on: db:5432', true],
  ['DependsOn: db:5432', true],
  ['dependsOn:\n  - db:5432', true],
  ['dependsOn: db:5432, cache:6379', true],
  ['dependsOn: db:5432, cache:$(PORT)', true],
  ['dependsOn: db:5432; jdbc:mysql://orders', true],
  ['dependsOn: $(DB_URL), $(CACHE_URL)', true],
  ['dependsOn: [db:5432, cache:6379]', false],
  ['dependsOn: db:5432, exitCode: 1', false],
  ['dependsOn: db:5432, startAftr: 10s', false],
  ['dependsOn: db:5432, cpu: 1, exitcode: 1', false],
  ['independent: true', false],
])('the annotation %j drops a call: %s', (annotation, expected) => {
  expect(mayDropDependency(annotation)).toBe(expected)
})

test.each(['dependson', 'needs'])('the unknown key %s shows no credentials', (key) => {
  expect(listBehaviourAnnotationErrors(`${key}: postgres://u:a,hunter2@db`)).toEqual([
    expect.not.stringContaining('hunter2'),
  ])
})

test.each([
  ['$(A)', { A: 'placeholder' }, false, undefined],
  ['me:secret@$(A):5432', { A: 'placeholder' }, false, undefined],
  ['db:$(A)', { A: 'placeholder' }, false, undefined],
  ['$(A)', { A: 'postgres://me:placeholder@db/placeholder' }, false, 'db:5432'],
  ['$(A)', { A: 'http://jsonplaceholder' }, false, 'jsonplaceholder:80'],
  ['placeholder:$(A)', { A: '80' }, false, 'placeholder:80'],
  ['$(A)', {}, false, '$(A)'],
  ['$(A)', {}, true, undefined],
  ['$(A)', { A: 'a:9092,b:9092' }, false, undefined],
  ['$(A)', { A: 'host=db port=5432' }, false, undefined],
  ['$(A)', { A: 'Server=db;Port=5432' }, false, undefined],
  ['$(A)', { A: 'mongodb://a:1,b:1/shop' }, false, undefined],
  ['$(A)', { A: 'clickhouse://db' }, false, undefined],
  ['$(A)', { A: 'db' }, false, undefined],
  ['$(A)', { A: '[fd00::1]:80' }, false, undefined],
  ['$(A)', { A: 'postgres:///shop?host=db' }, false, undefined],
  ['$(A)', { A: 'jdbc:h2:mem:' }, false, undefined],
  ['$(A)', { A: 'jdbc:h2:tcp://db/shop' }, false, undefined],
  ['$(A)', { A: 'http+unix:///run/api.sock' }, false, undefined],
  ['redis:$(A)', { A: 'tcp://10.96.0.7:6379' }, false, '$(A)'],
  ['$(A)', { A: 'redis://redis:tcp://10.96.0.7:6379' }, false, '$(A)'],
  ['$(A)', { A: 'http:///orders' }, false, '$(A)'],
  ['$(A)', { A: 'https://' }, false, '$(A)'],
  ['$(A)', { A: '' }, false, '$(A)'],
  ['$(A)', { A: 'http://:80' }, false, '$(A)'],
  ['$(A)', { A: 'db:' }, false, '$(A)'],
  ['$(A)', { A: 'db:65536' }, false, '$(A)'],
  ['$(A)', { A: 'postgres://$(HOST)/shop' }, false, '$(A)'],
  ['me:$(B)@$(A)', { A: 'a:1,b:1' }, false, '$(B)'],
  ['$(A)', { A: 'postgres://$(HOST)' }, true, undefined],
  ['postgres://me:$(A)@db', {}, true, 'db:5432'],
])('%s with %j (other variables: %s) calls %s', (url, variables, hasUnknownVariables, destination) => {
  expect(resolveDependencies([url], variables, { hasUnknownVariables })).toMatchObject({
    declared: destination === undefined ? [] : [{ destination }],
    unknownAddresses: destination === undefined ? ['$(A)'] : [],
  })
})

test('a placeholder makes an address unknown as its host, but not in its path', () => {
  const dependsOn = [{ url: '$(NAME)/shop' }, { url: 'db:1/a/$(NAME)' }, '$(UNSET)']
  expect(resolveDependencies(dependsOn, { NAME: 'placeholder' })).toMatchObject({
    unknownAddresses: ['$(NAME)'],
    declared: [{ destination: 'db:1', atStart: false }, { destination: '$(UNSET)' }],
  })
})

test.each([
  [`postgres://me:secret@\${HOST}:5432/shop`, 'Write $(HOST), and define'],
  ['redis://$HOST', 'Write $(HOST), and define'],
  [`db:\${PORT:-5432}`, 'Write $(NAME), and define'],
  ['db', 'has no port'],
  ['clickhouse://db/shop', 'has no port'],
  ['a:9092,b:9092', 'is not one host'],
  ['http://{{ .Values.host }}', 'is not one host'],
  ['postgres:///shop?host=/run/postgresql', 'is not one host'],
  ['host=db password=a$secret', 'is not one host'],
  ['host=db password=placeholder', 'is not one host'],
  ['placeholder', undefined],
  ['db:placeholder', undefined],
  ['postgres://placeholder', undefined],
  [`postgres://me:\${PASSWORD}@db`, undefined],
  ['postgres://$(UNSET)', undefined],
])('the format of %s: %s', (A, problem) => {
  const { formatProblems } = resolveDependencies(['$(A)'], { A, HOST: 'db' })
  expect(formatProblems).toEqual(problem === undefined ? [] : [expect.stringContaining(problem)])
  expect(formatProblems.join()).not.toContain('secret')
})
