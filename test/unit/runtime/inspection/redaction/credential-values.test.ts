import { expect, test } from 'vitest'
import {
  isCredentialValue,
  listCredentials,
  listFileCredentials,
} from '#runtime/inspection/redaction/credential-values'

test.each(
  `secret secretKey existingSecret.password password.value tokens[0] secrets.stripe secrets.db.url secret.data.DB
  apiKeys.stripe extraSecretEnv.DB webhook.url webhooks.team.url slackWebhook tls.key clientSecret jwtSecret passwordFile
  ports.token passport.secret existingSecret.keyPassword tlsSecret.key passwordKeystore secrets.support
  tokens.registry TOKEN_FOR_REGISTRY sessionStoreSecret secrets.registryLogin`.split(/\s+/),
)('%s is a credential', (path) => expect(isCredentialValue(path, 'db-creds')).toBe(true))

test.each(
  `auth.existingSecret secretRef existingSecretKey existingSecret.key auth.secretKeys.adminPasswordKey webhook.image
  webhookImage webhook.failurePolicy secrets.image.repository secrets[0].name tokenService.host imagePullSecrets[0]
  tolerations[0].key topologyKey env[0].valueFrom.secretKeyRef.key extraEnvVarsSecret envFromSecret
  tls.certificatesSecret smtpExistingSecret existingSecretConfig secret.secretName auth.passwordSecretKey labelKey
  nodeAffinityPreset.key privateKey.rotationPolicy tokenExpiration secret.items[0].key secrets.DB_PORT`.split(/\s+/),
)('%s is no credential', (path) => expect(isCredentialValue(path, 'db-creds')).toBe(false))

test.each([
  ['existingSecret', 'Hunter2!', true],
  ['existingSecretKey', 'Hunter2!', true],
  ['bearerTokenFile', '/var/run/token', false],
  ['passwordFile', 'auth/db.txt', false],
  ['secrets[0].mountPath', '/mnt/db', false],
  ['externalSecrets.refreshInterval', '1h30m', false],
  ['tokenUrl', 'https://example.com/token', false],
  ['tokenUrl', 'https://example.com/token?code=a', true],
  ['tokenUrl', 'https://me:pw@example.com', true],
  ['tokenFile', 'a/b', true],
  ['tokenFile', '/aB+', true],
  ['token', '/abc', true],
  ['webhookPath', '/abc', true],
  ['containerPorts.webhook', '9443', false],
  ['ports.webhook', '9a3', true],
  ['password', '9443', true],
  ['sslClientAuth', 'required', false],
  ['automountServiceAccountToken', 'false', false],
  ['password', 'none-required', true],
  ['existingSecretKey', '!a', true],
  ['existingSecretKey', 'DB_PASSWORD', false],
  ['image', 'token-service:1@sha256:ab', false],
  ['sidecar', 'web:1@sha256:abcd', false],
  ['image', 'example.com/token-service:1', false],
  ['git.repository', 'https://me:pw@example.com', true],
])('the value %s=%s is a credential: %s', (path, value, isCredential) => {
  expect(isCredentialValue(path, value)).toBe(isCredential)
})

test('a value of a release is judged by the name beside it', () => {
  const env = [
    { name: 'DB_PASSWORD', value: 4417 },
    { name: 'TOKEN_FILE', value: '/run/token' },
    { name: 'MODE', value: 'fast' },
  ]
  expect(listCredentials({ values: env, token: true, password: null })).toEqual(['4417'])
})

test.each([
  ['extraEnv', '- name: DB_PASSWORD\n  value: abcd\n', ['abcd']],
  ['affinity', 'app: {{ .Release.Name }}\ntopologyKey: kubernetes.io/hostname\n', []],
  ['credentials', 'name: a\nid: b\n', undefined],
  ['config', '[db]\npassword=abcd\n', undefined],
  ['config', 'user=a\npassword=abcd\n', undefined],
  ['script', 'TOKEN=abcd echo name: b\n', undefined],
])('finds the credentials in the text %s=%j', (key, text, expected = [text]) => {
  expect(listCredentials({ [key]: text })).toEqual(expected)
})

test('a values file may have several documents, repeated keys and a cycle', () => {
  const text = 'a: b --- c\na: 2\ntoken: 0123\n---\nloop: &a [*a]\n---\npassword: abcd\nsecret:\n'
  expect(listFileCredentials(text)).toEqual(['0123', 'abcd'])
})

test.each([
  ['password', 'changeme', false],
  ['password', 'swordfish', true],
  ['password', 'admin1', true],
  ['password', 'prom-operator', true],
  ['userKey', 'admin-user', false],
  ['userKey', 'admin-user-4417', true],
  ['tlsSecret.certItem', 'tls.crt', false],
  ['credentials.username', 'registry_user', false],
  ['password', '{{ .Values.a }}', false],
  ['password', '{{ .Values.a }}-4417', true],
  ['jwtSecretKey', 'not-secure', true],
  ['userSecretKey', 'admin-user', false],
  ['apiKey', 'not-secure', true],
  ['config', '[db]\npassword=abcd\n', false],
  ['config', 'user: a\npassword: admin\n', false],
  ['privateKey', 'abcd\nefgh\n', true],
  ['connection', 'a=1 b=2 c=3 d=4 e=5 password=6', true],
  ['command', 'dump -a -b -c -d --no-password db', false],
])("a chart's default %s=%j is a credential: %s", (key, value, isCredential) => {
  expect(listCredentials({ [key]: value }, 'chart')).toEqual(isCredential ? [value] : [])
  expect(listCredentials({ [key]: value })).toHaveLength(1)
})

test.each(['a', 'a-', ':'])('a value with a word of a million times %j is searched to its end', (part) => {
  const word = `${part.repeat(1_000_000)}!`
  expect(isCredentialValue('blob', word)).toBe(false)
  expect(isCredentialValue('blob', `${word} password=abcd`)).toBe(true)
})

test('an argument is judged by the flag before it', () => {
  const args = '--requirepass abcd --port 6379 --no-password shop --auth --token-file /run/token token list'.split(' ')
  expect(listCredentials({ args })).toEqual(['abcd'])
})
