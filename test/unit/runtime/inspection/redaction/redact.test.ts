import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'

function learn(entries: Readonly<Record<string, string>>, field = 'stringData'): SecretRedactor {
  const redactor = new SecretRedactor()
  redactor.learnObject({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' }, [field]: entries })
  return redactor
}

const redact = (value: string, text: string): string => learn({ value }).redactText(text)

test.each(['true', 'false', 'False', 'null', 'undefined', 'false\n', '1', 'default', 'Running'])(
  'the value %j of a Secret does not hide what the simulator prints itself',
  (value) => {
    const text = 'Pod default/a: ready = false (was true), phase = Running, restarts = 1, Ready=False, null, undefined'
    expect(redact(value, text)).toBe(text)
  },
)

test.each(['true-4417', 'falsehood', 'default-4417', 'RunningMan', '4417'])('the value %s is hidden', (value) => {
  expect(redact(value, `it is ${value}.`)).toBe('it is <redacted>.')
})

test.each([
  ['postgres://me:p@ss@db/a@b', 'postgres://me:<redacted>@db/a@b'],
  ['postgres://me:hunter…', 'postgres://me:<redacted>…'],
  ['postgres://me:1234@d…', 'postgres://me:<redacted>@d…'],
  ['eyJhbGci.eyJzdWIi…', '<redacted>…'],
  ['jdbc:mysql://db/a?user=me&password=abc&ssl=1', 'jdbc:mysql://db/a?user=me&password=<redacted>&ssl=1'],
  ['http://web:80… http://web:8080?to=me@example.com mysql://db?password=$(A)', undefined],
  ['redis://:x@cache', 'redis://:<redacted>@cache'],
  ['postgres://me:$(PASSWORD)@db', undefined],
  ['postgres://me:$PASSWORD@db', undefined],
  ['ssh://git@host:22 http://host:80/a@b docker://web:1@sha256:ab', undefined],
])('only a password is hidden in %s', (text, expected = text) => {
  expect(redact('', text)).toBe(expected)
  expect(redact('', expected)).toBe(expected)
})

test('JSON keeps an identifier, but not free text in a field of the same name', () => {
  const redactor = new SecretRedactor()
  for (const value of ['Ready', 'a"b"c']) redactor.addValue(value)
  expect(redactor.redactData({ type: 'Ready', reason: 'not Ready', text: 'Ready' })).toEqual({
    type: 'Ready',
    reason: 'not <redacted>',
    text: '<redacted>',
  })
  expect(redactor.redactData(['a"b"c'])).toEqual(['<redacted>'])
})

test.each([
  [{}, '<redacted>'],
  [{ kind: 'Node' }, 'walrus'],
  [{ image: 'db' }, 'walrus'],
])("a list's item with %j that is named after a value is called %s", (fields, name) => {
  const redactor = new SecretRedactor()
  redactor.addValue('walrus')
  const create = (itemName: string) => ({ name: 'walrus', items: [{ ...fields, name: itemName }, { name: 1 }, null] })
  expect(redactor.redactData(create('walrus'))).toEqual(create(name))
})

test('a copy knows what its parent knew, and teaches it nothing', () => {
  const parent = new SecretRedactor()
  parent.merge({ secrets: ['first'], names: ['second-db'], settings: [] })
  const copy = new SecretRedactor(parent)
  expect(copy.redactText('seco…')).toBe('seco…')
  copy.addValue('second')
  expect(copy.redactText('seco…')).toBe('<redacted>…')
  expect(copy.redactText('first second second-db')).toBe('<redacted> <redacted> second-db')
  expect(parent.redactText('first second')).toBe('<redacted> second')
})

test.each([
  ['a&b<c>', String.raw`a\u0026b\u003cc\u003e`],
  ['a&bc', String.raw`a\\u0026bc`],
  [`it's: "a"`, String.raw`it''s: \"a\"`],
  ['a b!~*', new URLSearchParams({ p: 'a b!~*' }).toString().slice(2)],
  ['a b!~*', 'a+b%21~%2A'],
  ['postgres://me:hunter%32@db', 'hunter2'],
  ['jdbc:mysql://db?password=100%', '100%'],
  ['{"db":{"user":"walrus","password":"hunter2"}}', 'hunter2'],
  ['{no json', '{no json'],
])('the value %s is hidden when it is printed as %s', (value, printed) => {
  expect(redact(value, `walrus ${printed}`)).toBe('walrus <redacted>')
})

test.each([
  ['me:secret!', 'bWU6<redacted>IQ=='],
  ['bob:secret!', 'Ym9iOn<redacted>CE='],
  ['anna:secret!', 'YW5uYTp<redacted>Qh'],
])('a value of six bytes is hidden in the base64 of %s', (text, expected) => {
  expect(redact('secret', btoa(text))).toBe(expected)
  expect(redact('secre', btoa(text))).toBe(btoa(text))
})

test.each([
  ['Deployment', {}, 'word press mywo…'],
  ['Pod', { ownerReferences: [{}] }, '<redacted> <redacted> <redacted>…'],
  ['Service', {}, '<redacted> <redacted> <redacted>…'],
])('beside a %s with %j, earlier and later values that are parts of its name give %j', (kind, metadata, expected) => {
  const parent = new SecretRedactor()
  parent.learnValue('word')
  parent.learnObject({ kind, metadata: { name: 'mywordpress', ...metadata } } as ApiObject)
  const redactor = new SecretRedactor(parent)
  for (const value of ['press', 'mywordpress2']) redactor.learnValue(value)
  expect(redactor.redactText('word press mywo… mywordpress2')).toBe(`${expected} <redacted>`)
})

test.each([
  ['HelmRelease', { values: { token: 'hunter2', user: 'walrus' } }],
  ['Application', { source: { helm: { values: 'token: hunter2' } } }],
  ['Application', { source: { helm: { valuesObject: { token: 'hunter2' } } } }],
  ['Application', { sources: [null, { helm: { parameters: [{ name: 'db.password', value: 'hunter2' }] } }] }],
])('a credential among the values of a %s with %j is hidden', (kind, spec) => {
  const redactor = new SecretRedactor()
  redactor.learnObject({ apiVersion: 'v1', kind, metadata: { name: 'a' }, spec } as ApiObject)
  expect(redactor.redactText('walrus hunter2')).toBe('walrus <redacted>')
})

test.each([
  ...Object.entries({
    DB_PASS: 'hunter',
    pw: 'letmein',
    auth: 'sesame',
    PIN: '4821',
    code: '4711',
    value: 'swordfish',
    alice: 'wonderland',
    admin: 'changeme',
    root: 'toor',
    OTP: '90210',
    SNMP_COMMUNITY: 'qwertyuiop',
    psk: 'sunshine',
    ACCESS_KEY_ID: 'minioadmin',
    API_KEY_PROD: 'xkqzvbnm',
    CONTRASENA: 'mariposa',
    redis: 'foobared',
    passport: '55123',
  }),
  ['PASSPORT', '55123'],
  ['PORT_PIN', '4821'],
  ['PortPin', '4821'],
  ['PORT', '482155'],
  ['PORT', '4821a'],
  ['PASSWORD', 'Password'],
  ['PASSWORD', 'password1'],
  ['namespace', 'Walrus_1'],
])('the weak credential %s=%s is hidden', (key, value) => {
  expect(learn({ [key]: value }).redactText(`login failed with ${value}`)).toBe('login failed with <redacted>')
})

test.each([
  ...['http', 'https', 'memory', 'error', 'secret', 'password'].map((word) => ['MODE', word]),
  ...['PORT', 'port', 'DB_PORT', 'db-port', 'db.port', 'dbPort'].map((key) => [key, '8080']),
  ['PORT', '27017'],
])('the setting %s=%s is hidden only in base64 and beside its key', (key, value) => {
  const parent = new SecretRedactor()
  parent.merge(learn({ [key]: btoa(`${value}\n`) }, 'data').state)
  for (const redactor of [learn({ [key]: value }), new SecretRedactor(parent)]) {
    const others = `got ${value}, other=${value} MY_${key}=${value} ${key}=${value}-2 ${key}=${value}://a`
    expect(redactor.redactText(others)).toBe(others)
    const print = (text: string) => {
      const json = JSON.stringify({ [key]: text })
      return `--from-literal=${key}=${text} ${key}: "${text}" { ${key}: '${text}' } ${json} ${JSON.stringify(json)}`
    }
    expect(redactor.redactText(print(value))).toBe(print('<redacted>'))
    const data = { [key]: value, other: value }
    for (const redacted of [redactor.redactData(data), redactor.redactRecord(data)])
      expect(redacted).toEqual({ ...data, [key]: '<redacted>' })
  }
  expect(learn({ [key]: value }).redactText(btoa(value))).toBe('<redacted>')
})

test("a Service's port is no entry of a Secret", () => {
  const redactor = learn({ port: '5432', scheme: 'http' })
  expect(redactor.redactText('port: 5432, scheme: http')).toBe('port: 5432, scheme: <redacted>')
  expect(redactor.redactRecord({ port: 5432 })).toEqual({ port: 5432 })
})

test.each([
  { PORT: '4821', PIN: '4821' },
  { PIN: '4821', PORT: '4821' },
])('a port that is also a PIN is hidden: %j', (entries) => {
  expect(learn(entries).redactText('got 4821')).toBe('got <redacted>')
})

test.each([
  ['DB.Internal.Example', 'db.internal.example:5432', '<redacted>:5432'],
  ['DB.Example.', 'db.example', '<redacted>'],
  ['ProdDb', 'proddb', '<redacted>'],
  ['Cache:6379', 'cache:6379 cache', '<redacted> <redacted>'],
  ['postgres://me:pw@DB.Example/shop', 'DB.Example db.example shop', '<redacted> <redacted> shop'],
  ['https://Hooks.Example/T0ken', 'https://hooks.example/T0ken', '<redacted>'],
  ['postgres://me:pw@db.example/shop', 'db.example', 'db.example'],
  ['WARNING', 'warning', 'warning'],
  ['Always', 'always', 'always'],
  ['ReAd/4417', 'read', 'read'],
])('with the value %s, %j becomes %j', (value, text, expected) => {
  expect(redact(value, text)).toBe(expected)
})

test('a single word is hidden in lower case if its key says that it is a host', () => {
  expect(learn({ DB_HOST: 'WALRUS', HOST_MODE: 'STRICT' }).redactText('walrus strict')).toBe('<redacted> strict')
})

test.each([
  'name',
  'namespace',
  'generateName',
  'nodeName',
  'image',
  'kind',
  'uid',
  'phase',
  'status',
  'type',
  'reason',
])('a value is hidden under the key %s wherever a user has chosen that key', (key) => {
  const createObjects = (value: string) => {
    const map = { [key]: value }
    const metadata = { name: 'walrus', labels: map, annotations: map }
    const spec = { selector: map, nodeSelector: map, peer: { matchLabels: map }, type: 'walrus' }
    return [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: map },
      ...['v1', 'apps/v1', 'networking.k8s.io/v1beta1'].map((apiVersion) => ({ apiVersion, metadata, spec })),
      { apiVersion: 'acme.io/v1', kind: 'walrus', metadata, spec: { ...map, items: [{ kind: 'A', ...map }] } },
      { apiVersion: 'cluster.x-k8s.io/v1', metadata, status: map, type: value },
      { apiVersion: 'v1.acme.io/v1', metadata, spec: map },
      { apiVersion: 'acme.io/v1', kind: 'Owner', uid: 'walrus' },
      { event: { body: { spec: map }, args: [map], result: map }, patches: [[['user'], map]] },
    ]
  }
  expect(learn({ value: 'walrus' }).redactData(createObjects('walrus'))).toEqual(createObjects('<redacted>'))
})

test.each([
  ['YAML', 'db:\n  host: postgres-1\n  password: "tulip 9"\n', 'tulip 9'],
  ['a properties file', 'db.host=postgres-1\nspring.datasource.password = tulip-9\n', 'tulip-9'],
  ['an env file', "HOST=postgres-1\nexport API_KEY='tulip-9'\n", 'tulip-9'],
  ['a connection string', 'Server=postgres-1;Password=tulip-9;Pooling=on', 'tulip-9'],
  ['a string of libpq', 'host=postgres-1 password=tulip-9 sslmode=require', 'tulip-9'],
])('a credential in %s is hidden where it is printed alone, and another field is not', (_, value, credential) => {
  expect(redact(value, `postgres-1 refused ${credential}`)).toBe('postgres-1 refused <redacted>')
})

test('the settings of a file that only describe a credential stay visible', () => {
  const file = 'auth: basic\npasswordFile: /etc/login\ntoken: $TOKEN\ntoken_ttl: 3600\nsecretName: login'
  const text = 'basic /etc/login $TOKEN 3600 login'
  expect(redact(file, text)).toBe(text)
})
