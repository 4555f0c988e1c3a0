import { expect, test } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { testCommand } from '#cli/commands/test'
import { quoteForShell } from '#cli/output/shell'
import { runCliCommand } from '#test/support/cli'

test.each([
  ['check x.ts', 'test x.ts'],
  [
    'check --seeds=2 k8s/ x.ts --faults crash pause -n a',
    'test k8s/ x.ts --seeds 2 --faults crash --faults pause --namespace a',
  ],
  ['check k8s/ --systematic --nodes=2', 'check k8s/ --nodes 2'],
  ['check --operator a;b crd.yaml', `test crd.yaml --operator ${quoteForShell('a;b')}`],
  ['test k8s/', 'check k8s/'],
  ['test --base old k8s/ --no-verify --seeds 2', 'check k8s/ --base old --no-verify'],
  ['test x.ts --base old', 'test x.ts'],
  ['test chart --set a=1,password=hunter2', `check chart --set ${quoteForShell('a=1,password=<redacted>')}`],
])('orrery %s prints the right command line', async (line, expected) => {
  const [name, ...args] = line.split(' ')
  const { code, err } = await runCliCommand(name === 'check' ? checkCommand() : testCommand(), ...args)
  expect([code, err.trimEnd().split('\n').at(-1)]).toEqual([2, `  orrery ${expected}`])
})
