import { inspect } from 'node:util'
import { describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import type { ApiObject } from '#protocol/objects'
import { PlaceholderWriter } from '#runtime/inspection/redaction/placeholders'
import { listPlainCredentials } from '#runtime/inspection/redaction/plain-credentials'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'

const GENERATED = 'Zq7-canary-4417'

const toPod = (container: object, annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', annotations },
  spec: { containers: [{ name: 'web', ...container }] },
})
const toConfigMap = (data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web' }, data })
const withVariable = (name: string, value: string) => toPod({ env: [{ name, value }] })
const withHeader = (name: string, value: string) => ({ httpGet: { httpHeaders: [{ name, value }] } })

function learn(object: object): SecretRedactor {
  const redactor = new SecretRedactor()
  redactor.learnObject(object as ApiObject)
  return redactor
}

const FILES = [
  'db:\n  host: db\n  password: VALUE # rotated\n  pool: 5\n',
  'db: { user: app, password: VALUE, pool: 5 }',
  'password: "VALUE"\r\nhost: db\r\n',
  'password: |\n  VALUE\nhost: db\n',
  '# password: VALUE\n',
  '- name: DB_PASSWORD\n  value: VALUE\n- name: MODE\n  value: fast\n',
  'args:\n  - --password\n  - VALUE\n  - --verbose\n',
  '{"db":{"user":"app","password":"VALUE"},"pool":5}',
  '{\n  "apiKey": "VALUE",\n  "pool": 5\n}',
  'spring.datasource.password=VALUE\nspring.datasource.username=app\n',
  '[database]\nsecret_key = VALUE\n',
  "[database]\npassword = 'VALUE'\n",
  '[database]\npassword = """VALUE"""\n',
  "const secret = process.env.JWT_SECRET || 'VALUE'",
  "const token = env['TOKEN'] ?? 'VALUE'",
  'API_TOKEN: str = "VALUE"',
  'os.getenv("DB_PASSWORD") or "VALUE"',
  "ENV['STRIPE_SECRET'] ||= 'VALUE'",
  'password: <%= ENV.fetch("DB_PASSWORD") { "VALUE" } %>',
  '<property name="connection.password">VALUE</property>',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is Spring's syntax for a default.
  'password: ${DB_PASSWORD:VALUE}\n',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is the shell's syntax for a default.
  'exec app "${API_TOKEN:-VALUE}"\n',
  'export API_TOKEN=VALUE\nexec app\n',
  'PGPASSWORD=VALUE psql -h db\n',
  'app --password VALUE --verbose',
  'app \\\n  --password=VALUE \\\n  --verbose',
  'curl -H "X-Api-Key: VALUE" http://api',
  "curl -H 'Authorization: Bearer VALUE' http://api",
  'curl -d "{\\"password\\":\\"VALUE\\"}" http://api',
  'curl "http://api/v1?api_key=VALUE&page=2"',
  '-Xmx512m -Ddb.password=VALUE -Dmode=fast',
  'Server=db;User Id=app;Pwd=VALUE;Pooling=true',
  'Password=VALUE;User Id=app',
  'host=db password=VALUE sslmode=require',
  'postgres://app:VALUE@db:5432/shop',
  'app:VALUE@tcp(db:3306)/shop',
  'maxmemory 1gb\nrequirepass VALUE\nappendonly yes\n',
  '[OUTPUT]\n    HTTP_User   app\n    HTTP_Passwd VALUE\n',
  '<server><password>VALUE</password></server>',
  '<add key="ApiKey" value="VALUE" />',
  '<name>db.password</name>\n<value>VALUE</value>',
  '<user name="app" password="VALUE"/>',
  "define('DB_PASSWORD', 'VALUE');",
  "$db = ['password' => 'VALUE'];",
  "CREATE USER app WITH PASSWORD 'VALUE';",
  "CREATE USER app IDENTIFIED BY 'VALUE';",
]

const PLACES: Record<string, (value: string) => object> = {
  'a variable': (value) => withVariable('DB_PASSWORD', value),
  'a variable whose value comes first': (value) => toPod({ env: [{ value, name: 'API_KEY_PROD' }] }),
  'a flag': (value) => toPod({ args: [`--api-token=${value}`, '--verbose'] }),
  'the next argument': (value) => toPod({ command: ['redis-server', '--requirepass', value, '--save'] }),
  'a probe': (value) => toPod({ livenessProbe: withHeader('X-Api-Key', value) }),
  "a probe's query": (value) => toPod({ livenessProbe: { httpGet: { path: `/health?token=${value}&deep=1` } } }),
  'a hook': (value) => toPod({ lifecycle: { preStop: withHeader('Authorization', `Bearer ${value}`) } }),
  'an annotation': (value) => toPod({}, { 'example.com/api-token': value }),
  'the last applied manifest': (value) =>
    toPod({}, { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(withVariable('PW', value)) }),
  'a ConfigMap': (value) => toConfigMap({ 'smtp.password': value }),
  'a custom resource': (value) => ({ ...toConfigMap({}), kind: 'Database', spec: { rootPassword: value } }),
  ...Object.fromEntries(FILES.map((file) => [file, (value) => toConfigMap({ file: file.replace('VALUE', value) })])),
}

describe.each(Object.entries(PLACES))('in %j', (_, create) => {
  test('only the value is hidden, however the object is printed', () => {
    for (const value of [GENERATED, 'walrus', '482155', 'q7']) {
      const object = create(value)
      const redactor = learn(object)
      expect(redactor.redactData(object)).toEqual(create('<redacted>'))
      expect(new PlaceholderWriter(redactor).replaceData(object)).toEqual(create('placeholder-1'))
      const json = JSON.stringify(object)
      const yaml = stringify(object, { lineWidth: 0 })
      for (const text of [json, JSON.stringify(json), JSON.stringify(object, null, 2), yaml])
        expect(redactor.redactText(text)).not.toContain(value)
    }
  })

  test('a generated value is hidden where it stands alone, and a word or a number is not', () => {
    const redact = (value: string) => learn(create(value)).redactText(`got ${value}`)
    expect([GENERATED, 'walrus', '482155'].map(redact)).toEqual(['got <redacted>', 'got walrus', 'got 482155'])
  })
})

test.each([
  ['STRIPE_KEY', 'VALUE'],
  ['routing_key', 'VALUE'],
  ['a.conf', 'if ($http_x_api_key != "VALUE") { return 403; }'],
  ['API_KEYS', 'VALUE,VALUE'],
  ['Cookie', 'theme=dark; session=VALUE'],
  ['SENTRY_DSN', 'https://VALUE@sentry.example/1'],
  ['SLACK_WEBHOOK_URL', 'https://chat.example/services/T01/VALUE'],
  ['JDBC', 'jdbc:oracle:thin:app/VALUE@db:1521/shop'],
  ['credentials', '[default]\nregion = us-east-1\naws_secret_access_key = VALUE\n'],
  ['tls', '-----BEGIN PRIVATE KEY-----\nVALUE\n-----END PRIVATE KEY-----\n'.replace('VALUE', 'MIIEvQ7IBADAN')],
  ['a.yaml', 'api_keys:\n- VALUE\nregion: us-east-1\n'],
  ['a.yaml', 'secrets:\n  stripe: VALUE\n  region: us-east-1\n'],
  ['a.toml', 'tokens = ["VALUE"]\n'],
  ['a.conf', 'proxy_set_header X-Api-Key VALUE;\nproxy_pass backend1;\n'],
  ['.netrc', 'machine api login app password VALUE\n'],
])('a generated value is hidden in %s: %j', (name, text) => {
  const object = toConfigMap({ [name]: text.replaceAll('VALUE', GENERATED) })
  const expected = text.replaceAll(/VALUE|MIIE\w+/g, '<redacted>')
  expect(learn(object).redactData(object)).toEqual(toConfigMap({ [name]: expected }))
})

test.each(['correct horse battery', 'p@ss;w&rd#1', "it's-4417", '$2a$10$N9qo8uLO', '/Xk3/a9Qz+w=='])(
  'all of the password %s is hidden',
  (value) => {
    const objects = [withVariable('PASSWORD', value), toPod({ args: [`--password=${value}`] })]
    for (const object of [...objects, toConfigMap({ file: `a: 1\npassword: ${value}\n` })])
      expect(learn(object).redactText(`got ${value}.`)).toBe('got <redacted>.')
  },
)

test('a file in binaryData is searched', () => {
  const binaryData = { file: btoa(`password=${GENERATED}\n`) }
  const redacted = learn({ ...toConfigMap({}), binaryData }).redactText(binaryData.file)
  expect(redacted).toMatch(/^cGFzc3dvcmQ9<redacted>/)
})

test.each([
  ...Object.entries({
    MAX_TOKENS: '4096',
    TOKEN_EXPIRY: '15m',
    TOKEN_LIMIT: '100000',
    TOKEN_REFRESH: '1h30m10s',
    COST_PER_TOKEN: '0.002',
    TOKEN_HEADER: 'X-Auth-Token',
    TOKEN_URL: 'https://login.example/oauth2/token',
    TOKEN_SERVICE_ADDR: 'tokens-1.auth:8080',
    PASSWORD_MIN_LENGTH: '12',
    PASSWORD_ENCRYPTION: 'scram-sha-256',
    PASSWORD_FILE: '/run/secrets/db',
    ALLOW_EMPTY_PASSWORD: 'yes',
    DB_PASSWORD: '$(POSTGRES_PASSWORD)',
    API_TOKEN: 'vault:secret/data/api#token',
    GOOGLE_APPLICATION_CREDENTIALS: '/var/secrets/key.json',
    SECRET_NAME: 'db-2',
    TLS_SECRET: 'web-tls',
    SECRETS_PROVIDER: 'aws-secrets-manager',
    CACHE_KEY: 'users-2024',
    LEADER_KEY: 'shop-leader-v2',
    KEY_PREFIX: 'shop2024',
    KEYCLOAK_REALM: 'shop2024',
    COOKIE_SAMESITE: 'strict',
    AUTH: 'basic',
    BYPASS: 'cache',
    WEBHOOK_URL: 'http://alerts:9093/api/v2/alerts',
    DSN: 'postgres://app@db:5432/shop',
    IMAGE: 'example/token-service:1.2.3-rc1',
    'checksum/secret': '9f86d081884c7d659a2feaa0c55ad015',
    'nginx.ingress.kubernetes.io/auth-secret': 'logins',
  }),
  ['a.sh', 'pg_dump --no-password ledger2024'],
  ['a.js', "if (typeof token === 'string') use(token)"],
  ['a.py', "PASSWORD_HASHERS = ['hashers.Argon2PasswordHasher']"],
  ['server.ssl.key-alias', 'tomcat2024'],
  ['PASSWORD_ENCODER', 'bcrypt12'],
  ['ROUTING_KEY', 'orders.v2.created'],
  ['a.yaml', 'valueFrom:\n  secretKeyRef:\n    name: db-2\n    key: password\n'],
  ['a.yaml', 'secret:\n  secretName: db-2\nexistingSecret: db-2\npasswordKey: db-password\n'],
  ['a.sh', 'kubectl get secret db-login-2\necho "error: invalid token: expired"\nTOKEN=$(cat /token)\n'],
  ['a.sh', 'echo "Password: " && read -r "$name"\npsql --no-password shop\n'],
  ['a.js', 'const token = req.headers.authorization\nconst password = getPassword()\n'],
  ['a.conf', 'proxy_pass backend;\nproxy_set_header Authorization $http_authorization;\n'],
])('%s=%j is no credential', (name, value) => {
  for (const object of [
    withVariable(name, value),
    toConfigMap({ [name]: value }),
    toPod({ args: [`--${name}`, value] }),
  ])
    expect(listPlainCredentials(object)).toEqual([])
})

test('a reference to a Secret is no credential, also in the last applied manifest', () => {
  const pod = toPod({ env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db-2', key: 'password' } } }] })
  expect(listPlainCredentials([pod, toPod({}, { 'example.com/applied': JSON.stringify(pod) })])).toEqual([])
})

test('a word stays visible beside other keys, but not beside that of another credential', () => {
  const env = ['POSTGRES_USER', 'POSTGRES_PASSWORD', 'POSTGRES_DB'].map((name) => ({ name, value: 'postgres' }))
  const redactor = new SecretRedactor()
  redactor.merge(learn(toPod({ env })).state)
  for (const text of [stringify(env), inspect(env)])
    expect(redactor.redactText(text).match(/postgres|<redacted>/g)).toEqual(['postgres', '<redacted>', 'postgres'])
  expect(redactor.redactText('secret postgres, POSTGRES_PASSWORD:   postgres, --pw=postgres')).toBe(
    'secret postgres, POSTGRES_PASSWORD:   <redacted>, --pw=<redacted>',
  )
})

// A pattern that reads the text again from each position would take minutes, and exceed the timeout.
test.each([
  'pw=',
  'pw:',
  'pw: "',
  "pw='' ",
  'token ',
  'key',
  'pw=[',
  'a:b',
  ' ',
  '\\',
  'keys:\n',
  'http://a',
  '--pw ',
  'pw=a;',
])('a large file of %j is searched', (part) => {
  const object = toConfigMap({ password: `pw ${part.repeat(300_000 / part.length)}\npw=walrus\n` })
  expect(learn(object).redactData(object)).not.toEqual(object)
})
