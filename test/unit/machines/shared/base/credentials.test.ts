import { expect, test } from 'vitest'
import { isCredentialName } from '#base/credentials'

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
