import { expect, test } from 'vitest'
import { describeCommand } from '#machines/container/shell/describe-command'

test.each([
  ['login hunter', 'login'],
  ['login db:hunter', 'login'],
  ['login correct/horse.battery', 'login'],
  ['fetch https://me:hunter@host/a.js', 'fetch'],
  ['knex migrate:latest hunter', 'knex migrate:latest'],
  ['python3 tools/v2.py hunter', 'python3 tools/v2.py'],
  ['node --title hunter dist/seed hunter', 'node dist/seed'],
  ['node -e hunter', 'node'],
  ['npm -s run fill hunter', 'npm run fill'],
  ['npm --otp hunter publish', 'npm'],
  ['npx @shop/login hunter', 'npx @shop/login'],
  ['npx https://me:hunter@host/tool', 'npx'],
])('`%s` is named `%s`', (command, expected) => {
  expect(describeCommand(command.split(' '))).toBe(expected)
})
