import { minVersion, satisfies } from 'semver'
import { expect, test } from 'vitest'
import { PEER_RANGES } from '#test/support/peers'
import checks from '../../.ci/checks/package.json' with { type: 'json' }
import manifest from '../../package.json' with { type: 'json' }

const versions: Readonly<Record<string, string>> = { ...manifest.devDependencies, ...checks.devDependencies }

test.for(Object.entries(PEER_RANGES))('the tests install the lower end of the range of %s', ([name, range]) => {
  expect(versions[`${name}-oldest`]).toBe(`npm:${name}@${minVersion(range)}`)
})

test.for(Object.entries(manifest.peerDependencies))('the range of %s has the tested version', ([name, range]) => {
  expect(satisfies(versions[name] ?? '', range)).toBe(true)
})
