/** Builds a site of one page with the real configuration and theme, because the whole site takes minutes. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { TOOL_MODULES } from '#cli/dev/optional-tools'
import { createTempDirectory } from '#test/support/cli'
import { runCommand } from '#test/support/installed-package'
import { skipWithoutTools } from '#test/support/prerequisites'

const folder = createTempDirectory()

const readMermaidFile = (name: string): string => readFileSync(join(TOOL_MODULES, 'mermaid', name), 'utf8')

test('the site links to the licences of its theme and of all that Mermaid contains', (context) => {
  skipWithoutTools(context)
  symlinkSync(TOOL_MODULES, join(folder, 'node_modules'), 'junction')
  cpSync('cli/dev/site/theme.js', join(folder, '.vitepress/theme/index.js'))
  cpSync('cli/dev/site/theme.css', join(folder, '.vitepress/theme/theme.css'))
  writeFileSync(join(folder, 'index.md'), '# Home')
  writeFileSync(
    join(folder, '.vitepress/config.mjs'),
    `import { createConfig } from ${JSON.stringify(resolve('cli/dev/site/config.js'))}
    export default createConfig({ base: '/orrery/' })`,
  )
  runCommand(process.execPath, [join(TOOL_MODULES, 'vitepress/bin/vitepress.js'), 'build'], folder)

  const readBuiltFile = (name: string) => readFileSync(join(folder, '.vitepress/dist', name), 'utf8')
  expect(readBuiltFile('index.html')).toContain('href="/orrery/third-party-licenses.txt"')
  const notices = readBuiltFile('third-party-licenses.txt')
  const mermaidPackages = Object.keys(JSON.parse(readMermaidFile('package.json')).dependencies)
  const packages = ['vitepress', '@vue/runtime-core', 'minisearch', 'mermaid', ...mermaidPackages]
  expect(packages).toContain('@mermaid-js/diagram-state')
  expect(packages.filter((name) => !notices.includes(`## ${name} `))).toEqual([])
  // This file has the licences of the code that Mermaid inlines.
  const inlined = readMermaidFile('THIRD_PARTY_NOTICES').split('\n')
  expect(inlined.filter((line) => !notices.includes(line.trim()))).toEqual([])
})
