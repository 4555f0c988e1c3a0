/** Runs programs in pods from the installed package, whose thread starts from a file of the build. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { installPackage, runCommand as run } from '#test/support/installed-package'

const { project, executable } = await installPackage()

function search(entry: string): string {
  mkdirSync(join(project, 'src'), { recursive: true })
  writeFileSync(join(project, entry), "console.log('hello'); setInterval(() => {}, 1e6)")
  writeFileSync(
    join(project, 'greets.mjs'),
    `import { scenario } from 'kube-orrery'
    import { loadProgram } from 'kube-orrery/node'
    const images = [{ image: 'a', program: await loadProgram('${entry}') }]
    export default scenario('greets', { nodes: 1, images }, ({ apply, run, cluster, assert }) => {
      apply('{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}')
      run('10s')
      assert.equal(cluster.logs('a').trim(), 'hello')
    })`,
  )
  return run(executable, ['test', 'greets.mjs', '--seeds=2', '--faults=none', '--workers=1'], project)
}

test('programs run on a worker, and only TypeScript needs esbuild', () => {
  expect(search('src/main.ts')).toMatch(/^PASS/m)
  rmSync(join(project, 'node_modules/esbuild'))
  expect(search('src/main.js')).toMatch(/^PASS/m)
  expect(() => search('src/main.ts')).toThrow('npm install --save-dev esbuild')
})
