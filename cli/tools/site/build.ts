/** `npm run docs:site`: builds the documentation site with VitePress, from a temporary copy of the pages. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { Command } from '@commander-js/extra-typings'
import { build } from 'vitepress'
import { renderPlaygroundPage } from '../../inspector/page.ts'
import { PACKAGE_ROOT } from '../../package-root.ts'
import { listDocFiles } from '../doc-links.ts'
import { createSidebar, isImage, renderSitePages } from './pages.ts'

const flags = new Command('npm run docs:site --')
  .description('build the documentation site into the folder `site`')
  .option('--base <path>', 'the URL path at which the site is served, such as /kube-orrery/', '/')
  .parse()
  .opts()

const staging = realpathSync(mkdtempSync(join(tmpdir(), 'orrery-site-')))
const quotePath = (file: string): string => JSON.stringify(join(PACKAGE_ROOT, 'cli/tools/site', file))

function stageFile(path: string, content: string): void {
  mkdirSync(dirname(join(staging, path)), { recursive: true })
  writeFileSync(join(staging, path), content)
}

try {
  symlinkSync(join(PACKAGE_ROOT, 'node_modules'), join(staging, 'node_modules'), 'junction')
  const pages = renderSitePages(PACKAGE_ROOT)
  for (const [path, markdown] of pages) stageFile(path, markdown)
  // Images keep their paths, because the statecharts link to each other.
  for (const image of listDocFiles(PACKAGE_ROOT).filter(isImage))
    cpSync(join(PACKAGE_ROOT, image), join(staging, 'public', image))
  cpSync(join(PACKAGE_ROOT, 'node_modules/mermaid/dist/mermaid.min.js'), join(staging, 'public/mermaid.min.js'))
  stageFile('public/playground.html', await renderPlaygroundPage())
  const settings = {
    base: `/${flags.base}/`.replaceAll(/\/+/g, '/'),
    description: JSON.parse(readFileSync(join(PACKAGE_ROOT, 'package.json'), 'utf8')).description,
    sidebar: createSidebar(pages.get('docs/index.md') ?? ''),
  }
  stageFile(
    '.vitepress/config.mjs',
    `import { createConfig } from ${quotePath('config.js')}\nexport default createConfig(${JSON.stringify(settings)})`,
  )
  stageFile('.vitepress/theme/index.js', `export { default } from ${quotePath('theme.js')}`)
  await build(staging, { outDir: resolve(PACKAGE_ROOT, 'site') })
} finally {
  rmSync(staging, { recursive: true })
}
