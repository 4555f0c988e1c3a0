import { expect, test } from 'vitest'
import { core, deployment, listDetails } from '../lint.ts'

test.each([
  ['wrong', ['DB_URL']],
  ['right', []],
])('a client logs in with the %s password', (password, details) => {
  const server = deployment('db', 'image: postgres:17, env: [{ name: POSTGRES_PASSWORD, value: right }]')
  const service = core('Service', 'db', 'spec: { selector: { app: db }, ports: [{ port: 5432 }] }')
  const url = `postgres://postgres:${password}@db/shop`
  const client = deployment('web', `image: shop/web:1, env: [{ name: DB_URL, value: '${url}' }]`)
  expect(listDetails('wrong-password', server, service, client)).toEqual(details)
})
