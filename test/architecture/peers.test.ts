import { major, minVersion, satisfies, subset } from 'semver'
import { expect, test } from 'vitest'
import { PEER_RANGES } from '#test/support/peers'
import tools from '../../.ci/tools/package.json' with { type: 'json' }
import manifest from '../../package.json' with { type: 'json' }

const versions: Readonly<Record<string, string>> = manifest.devDependencies

test.for(Object.entries(PEER_RANGES))('the tests install both ends of the range of %s', ([name, range]) => {
  expect(versions[`${name}-oldest`]).toBe(`npm:${name}@${minVersion(range)}`)
  expect(satisfies(versions[name] ?? '', range)).toBe(true)
})

test('the tools have both ends of the range of vitest', () => {
  const range = manifest.peerDependencies.vitest
  const newest = tools.dependencies['vitest-newest'].replace('npm:vitest@', '')
  expect(tools.dependencies['vitest-oldest']).toBe(`npm:vitest@${minVersion(range)}`)
  expect(satisfies(newest, range)).toBe(true)
  expect(satisfies(manifest.devDependencies.vitest, range)).toBe(true)
  expect(subset(range, `<=${major(newest)}`), 'the range must end with the major version of vitest-newest').toBe(true)
})
