import { expect, test } from 'vitest'
import { findInstalledCommand, toCommandName } from '#machines/container/start/installed-commands'

const dependencyCommands = {
  knex: 'node_modules/knex/cli.js',
  schema: 'node_modules/@shop/kit/cli.js',
  'schema-alias': 'node_modules/@shop/kit/cli.js',
  helper: 'node_modules/@shop/tool/helper.js',
  tool: 'node_modules/@shop/tool/tool.js',
  first: 'node_modules/pair/first.js',
  second: 'node_modules/pair/second.js',
  'other-tool': 'node_modules/tool/cli.js',
  nodemon: 'node_modules/nodemon/cli.js',
}

test.each([
  'knex',
  'node_modules/.bin/knex',
  '/app/node_modules/.bin/knex up',
  'knex a b node',
  'knex nested honest a',
])('`%s` runs the installed file', (command) => {
  expect(findInstalledCommand({ dependencyCommands }, command.split(' '))).toBe(dependencyCommands.knex)
})

test.each([
  'absent',
  'constructor',
  'knode_modules/.bin/nex',
  'nodemon',
  'knex -- node .',
  'knex npm start',
  'knex pm2 a',
  'knex pm2-runtime a',
])('`%s` is unknown, a launcher or a wrapper', (command) => {
  expect(findInstalledCommand({ dependencyCommands }, command.split(' '))).toBeUndefined()
})

test.each([
  ['knex@3.1', 'knex'],
  ['tool', 'tool'],
  ['@shop/kit', 'schema'],
  ['@shop/tool@latest', 'tool'],
  ['pair', 'pair'],
  ['git@host/knex', 'git@host/knex'],
])('npx takes %s for %s', (specifier, name) => {
  expect(toCommandName({ dependencyCommands }, specifier)).toBe(name)
})
