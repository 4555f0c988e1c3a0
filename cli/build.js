/** `npm run build`: what the package carries, in `dist/`: types, and bundles for Node, for browsers and for `serve`. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundled, live, packaged } from './bundle.js'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const compiler = join(root, 'node_modules/typescript-7/bin/tsc')
if (!existsSync(compiler)) process.exit(0)

rmSync(join(root, 'dist'), { recursive: true, force: true })
const { build } = await import('vite')
const ENTRIES = ['machines/index', 'runtime/index', 'cli/main']
await build(packaged(root, join(root, 'dist'), Object.fromEntries(ENTRIES.map((name) => [name, `${name}.ts`]))))
const compiled = spawnSync(process.execPath, [compiler, '-p', 'tsconfig.build.json'], { cwd: root, stdio: 'inherit' })
if (compiled.status !== 0) process.exit(compiled.status ?? 1)
await build(bundled(root, join(root, 'dist/browser')))
await build(live(root, join(root, 'dist/live')))
await warmedUp()

/** One start of `serve`, and what a client asks first: then the code cache lies beside the bundle, and the user's start is quick. */
async function warmedUp() {
  const kubeconfig = join(root, 'dist/live/warm.kubeconfig')
  const args = [join(root, 'cli/orrery.js'), 'serve', '--port', '0', '--kubeconfig', kubeconfig]
  const serving = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  serving.stdout.once('data', () => asked(kubeconfig).finally(() => serving.kill('SIGINT')))
  await once(serving, 'close')
  rmSync(kubeconfig, { force: true })
}

async function asked(kubeconfig) {
  const { tsImport } = await import('tsx/esm/api')
  const { readKubeconfig } = await tsImport('./serve/kubeconfig.ts', import.meta.url)
  const { server, authority: ca, client } = readKubeconfig(kubeconfig)
  for (const path of ['/api', '/apis', '/api/v1/nodes']) {
    const question = get(`${server}${path}`, { ca, cert: client.certificate, key: client.key, agent: false })
    const [answer] = await once(question, 'response')
    await once(answer.resume(), 'end')
  }
}
