/** Bad input may be a password, which no output filter knows yet. Its error names only its place and its type. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { createCluster } from '#cli/public-api/index'
import { loadConfig, loadManifests } from '#cli/public-api/node'
import { assignmentSchema } from '#runtime/cluster/config/helm-assignment'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
const PASSWORD = 'walrus-4417'

async function expectRefusal(call: () => unknown, expected: string): Promise<void> {
  const error: Error = await Promise.try(call).then(
    () => expect.unreachable(),
    (thrown) => thrown,
  )
  expect(error.message).toContain(expected)
  expect(error.stack).not.toContain('4417')
}

function loadWritten(config: object): Promise<unknown> {
  writeFileSync(join(directory, 'orrery.config.json'), JSON.stringify(config))
  return loadConfig(directory)
}

describe('set', () => {
  test.each([
    [`a=${PASSWORD}`, 'but got a string'],
    [[441755], 'but got a number'],
    [['a=b', PASSWORD], 'set[1]: expected KEY=VALUE'],
    [[`a:${PASSWORD}`], 'set[0]: expected KEY=VALUE'],
    [[`a=b,${PASSWORD}`], 'with \\, for a comma'],
  ])('%j is refused as an option and in the config file', async (set, expected) => {
    await expectRefusal(() => loadManifests(directory, { set } as never), expected)
    await expectRefusal(() => loadWritten({ set }), expected)
  })

  test('a flag is named by its number', async () => {
    const { code, err } = await runCliCommand(runCommand(), directory, '--set=a=b', `--set=a=b,${PASSWORD}`)
    expect([code, err]).toEqual([2, expect.stringContaining('--set number 2: expected KEY=VALUE')])
    expect(err).not.toContain(PASSWORD)
  })

  test.each(['a=', 'a=b,', 'a=b,c[0].d=e=f', 'a={b,c},d={}', 'a=b\\,c', 'a\\.b={c\\},d}'])('%s is valid', (text) => {
    expect(assignmentSchema['~standard'].validate(text)).not.toHaveProperty('issues')
  })
})

test.each([
  [{ 'secret/db': PASSWORD }, 'provided.secret/db: expected a list'],
  [{ 'secret/db': [`password=${PASSWORD}`] }, 'provided.secret/db[0]: expected a key'],
  [{ 'secret/db': { password: 441755 } }, 'provided.secret/db.password: expected a string'],
  [{ 'secret/db': { [`password:${PASSWORD}`]: null } }, 'provided.secret/db.password:…: expected a key'],
  [{ [`secret/db/password=${PASSWORD}`]: [] }, 'provided.secret/db/password=…: expected KIND/NAME'],
  [{ [`shop/secret/db/${PASSWORD}`]: [] }, 'provided.shop/secret/db/…: expected KIND/NAME'],
])('provided: %j is refused as an option and in the config file', async (provided, expected) => {
  await expectRefusal(() => createCluster({ provided } as never), expected)
  await expectRefusal(() => loadWritten({ provided }), expected)
})

test('an invalid argument is not quoted', async () => {
  const cluster = createCluster({ nodes: 0 })
  await expectRefusal(() => cluster.run(PASSWORD as never), 'run: this string is not a valid duration; use for example')
  await expectRefusal(() => cluster.runUntil(() => true, { within: PASSWORD as never }), 'within: expected a duration')
  await expectRefusal(() => createCluster({ cni: PASSWORD as never }), 'cni: unknown value. Choose from')
  await expectRefusal(() => cluster.get('Walrus-4417'), '<11 characters>')
})

test.each([
  [`A=b\nPASSWORD=ä${PASSWORD}\n`, 'db.env:2: this line is not UTF-8'],
  [`a: ${PASSWORD}\r\nB\r\na: ${PASSWORD}\r\n`, 'db.env:3: this line has no "="'],
])("a line of a generator's file that kustomize would quote is refused by its number: %j", async (text, expected) => {
  const folder = join(directory, 'kustomization')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'kustomization.yaml'), 'secretGenerator: [{ name: db, envs: [db.env] }]')
  writeFileSync(join(folder, 'db.env'), text, 'latin1')
  await expectRefusal(() => loadManifests(folder), expected)
})
