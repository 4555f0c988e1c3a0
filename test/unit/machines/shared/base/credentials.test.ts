import { expect, test } from 'vitest'
import { hasCredentials, isCredentialName } from '#base/credentials'

const split = (names: string): string[] => names.trim().split(/\s+/)

test.each(
  split(`
    DB_PASSWORD PGPASSWORD passwordHash PASSWORDHASH htpasswd MYSQL_PWD DB_PASS DB_PASS_2 DB_PASS_ADMIN dbpass passcode
    passphrase apiKey APIKey APIKEY API_KEYS API_KEY_2 tls.key key accessToken AUTHTOKEN tokens clientSecret
    SECRET_KEY_BASE credentials SALT saltValue SENTRY_DSN slackWebHookUrl basicAuth oauth Authorization Set-Cookie
    BYPASS_TOKEN MONKEY_KEY NAME_PASSWORD auth.rootPassword DB_PW rootpw
  `),
)('%s names a credential', (name) => expect(isCredentialName(name)).toBe(true))

test.each(
  split(`
    bypassCache BYPASS compass passive passed passthrough monkey KEY_PREFIX keyboard AUTH_URL author tokenizer
    SECRET_NAME secretName TOKEN_TTL cookieDomain webhook.enabled 0
  `),
)('%s names none', (name) => expect(isCredentialName(name)).toBe(false))

test.each([
  ['postgres://app:hunter2@db/shop', true],
  ['Authorization: Bearer abc', true],
  ['--verbose --password=hunter2', true],
  ['{"apiKey": "abc"}', true],
  ['https://example.com/@shop', false],
  ['--port=80 --verbose', false],
  ['password', false],
])('the text %s has credentials: %s', (text, expected) => {
  expect(hasCredentials(text)).toBe(expected)
})

test('the plural of a word at the end of a name counts too', () => {
  expect(isCredentialName('DBPASSWORDS')).toBe(true)
})
