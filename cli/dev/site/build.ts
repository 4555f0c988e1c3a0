/** `npm run docs:site`: builds the documentation site with VitePress, from a temporary copy of the pages. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { Command } from '@commander-js/extra-typings'
import { PACKAGE_ROOT } from '../../common/package-root.ts'
import { renderPlaygroundPage } from '../../inspector/page.ts'
import { recordWalkthroughs } from '../../inspector/walkthroughs.ts'
import { areToolsInstalled, importTool, TOOL_MODULES } from '../optional-tools.ts'
import { listDocFiles } from './doc-links.ts'
import { createSidebar, isImage, renderSitePages } from './pages.ts'

const command = new Command('npm run docs:site --')
  .description('build the documentation site into the folder `site`')
  .option('--base <path>', 'the URL path at which the site is served, such as /kube-orrery/', '/')
const flags = command.parse().opts()
if (!areToolsInstalled()) command.error('VitePress is missing. Run `npm run tools` first.')

const SOURCES = join(PACKAGE_ROOT, 'cli/dev/site')
/** The build folder. The site's tools are linked into it, so any file that imports them must be copied here. */
const temporary = realpathSync(mkdtempSync(join(tmpdir(), 'orrery-site-')))
const staging = join(temporary, 'site')

function stageFile(path: string, content: string): void {
  mkdirSync(dirname(join(staging, path)), { recursive: true })
  writeFileSync(join(staging, path), content)
}

try {
  symlinkSync(TOOL_MODULES, join(temporary, 'node_modules'), 'junction')
  const pages = renderSitePages(PACKAGE_ROOT)
  for (const [path, markdown] of pages) stageFile(path, markdown)
  // Images keep their paths, because the statecharts link to each other.
  for (const image of listDocFiles(PACKAGE_ROOT).filter(isImage))
    cpSync(join(PACKAGE_ROOT, image), join(staging, 'public', image))
  cpSync(join(TOOL_MODULES, 'mermaid/dist/mermaid.min.js'), join(staging, 'public/mermaid.min.js'))
  stageFile('public/playground.html', await renderPlaygroundPage(recordWalkthroughs()))
  const settings = {
    base: `/${flags.base}/`.replaceAll(/\/+/g, '/'),
    description: JSON.parse(readFileSync(join(PACKAGE_ROOT, 'package.json'), 'utf8')).description,
    sidebar: createSidebar(pages.get('docs/index.md') ?? ''),
  }
  stageFile(
    '.vitepress/config.mjs',
    `import { createConfig } from ${JSON.stringify(join(SOURCES, 'config.js'))}\nexport default createConfig(${JSON.stringify(settings)})`,
  )
  cpSync(join(SOURCES, 'theme.js'), join(staging, '.vitepress/theme/index.js'))
  cpSync(join(SOURCES, 'theme.css'), join(staging, '.vitepress/theme/theme.css'))
  const { build } = await importTool<{ build(root: string, options: { outDir: string }): Promise<void> }>('vitepress')
  await build(staging, { outDir: resolve(PACKAGE_ROOT, 'site') })
} finally {
  rmSync(temporary, { recursive: true })
}
