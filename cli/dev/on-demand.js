/**
 * Lets Node.js load the simulator only when it is used. In the source, `#on-demand/PATH` is an ordinary import of the
 * file `PATH.ts`. In the bundle, each function of such an import is a stub, whose first call requires that module.
 *
 * That needs a loader whose `require` and `import` share ES modules, which it says with the condition `module-sync`. So
 * package.json maps `#loading/*` to one of two folders. With `lazy`, the stubs call `require`. With `eager`, as in a
 * bundler or where Vitest inlines the package, each entry point imports all modules that its stubs may need.
 */
import { posix, relative, resolve, sep } from 'node:path'
import { ROOT } from './install.js'

const PREFIX = '#on-demand/'
const STATEMENT = /^(import|export) \{([^}]*)\} from '#on-demand\/([^']+)'$/gm

const toId = (path) => resolve(ROOT, `${path}.ts`).replaceAll(sep, '/')
const toPath = (id) => relative(ROOT, id).replaceAll(sep, '/').slice(0, -'.ts'.length)

/** The modules that each module imports on demand. The bundler itself does not see these imports. */
const importsById = new Map()

const listAllTargets = () => new Set([...importsById.values()].flat())

export const listOnDemandImports = (id) => importsById.get(id.replaceAll(sep, '/')) ?? []

/** Returns the imports and re-exports from `#on-demand` in a source file, without the names of types. */
export const parseOnDemandImports = (code) =>
  [...code.matchAll(STATEMENT)].map(([statement, keyword, list, path]) => {
    const names = list.split(',').map((name) => name.trim())
    return { statement, keyword, path, names: names.filter((name) => name !== '' && !name.startsWith('type ')) }
  })

/** A Rolldown plugin that writes the stubs, a file for each module that they load, and both folders of `#loading`. */
export const onDemandImports = {
  name: 'on-demand-imports',
  resolveId: { filter: { id: /^#loading\// }, handler: (id) => ({ id, external: true, moduleSideEffects: false }) },
  transform: {
    filter: { id: /\.ts$/, code: `'${PREFIX}` },
    handler(source, id) {
      let code = source
      const imports = parseOnDemandImports(source)
      for (const each of imports) code = code.replace(each.statement, () => renderStubs(each))
      if (code.includes(`'${PREFIX}`)) this.error(`${id}: import from ${PREFIX} only by name, as in import { run }.`)
      const targets = new Set(imports.map(({ path }) => toId(path)))
      for (const target of targets.difference(listAllTargets()))
        this.emitFile({ type: 'chunk', id: target, fileName: `on-demand/${toPath(target)}.js` })
      importsById.set(id.replaceAll(sep, '/'), [...targets])
      return `import { createStub } from '#loading/stubs'\n${code}`
    },
  },
  generateBundle(_, bundle) {
    const emit = (name, source) => this.emitFile({ type: 'asset', fileName: `loading/${name}.js`, source })
    emit('lazy/stubs', LAZY_MODULES + CREATE_STUB)
    emit('eager/stubs', EAGER_MODULES + CREATE_STUB)
    // tsx would compile a required `.js` file and its imports to a second copy. It leaves a file without an extension alone.
    for (const path of listAllTargets().values().map(toPath)) {
      const source = `export * from '../../../on-demand/${path}.js'`
      this.emitFile({ type: 'asset', fileName: `loading/lazy/modules/${path.replaceAll('/', '_')}`, source })
    }
    for (const chunk of Object.values(bundle)) {
      if (!chunk.isEntry || chunk.fileName.startsWith('on-demand/')) continue
      const paths = listReachableTargets(chunk.facadeModuleId, this).map(toPath).sort()
      if (paths.length === 0) continue
      const name = chunk.fileName.slice(0, -'.js'.length)
      emit(`lazy/${name}`, '')
      emit(`eager/${name}`, renderEagerImports(name, paths))
      chunk.code += `import "#loading/${name}";\n`
    }
  },
}

function renderStubs({ keyword, path, names }) {
  const declare = keyword === 'export' ? 'export const' : 'const'
  return names.map((name) => `${declare} ${name} = /* @__PURE__ */ createStub('${path}', '${name}')`).join('\n')
}

/** Lists the modules that are imported on demand by an entry point, or by any module that it may load. */
function listReachableTargets(entryId, context) {
  const ids = new Set([entryId])
  for (const id of ids) {
    const { importedIds = [], dynamicallyImportedIds = [] } = context.getModuleInfo(id) ?? {}
    for (const each of [...importedIds, ...dynamicallyImportedIds, ...listOnDemandImports(id)]) ids.add(each)
  }
  return [...new Set([...ids].flatMap(listOnDemandImports))]
}

function renderEagerImports(name, paths) {
  const toSpecifier = (path) => posix.relative(posix.dirname(`loading/eager/${name}`), `on-demand/${path}.js`)
  return [
    "import { modules } from '#loading/stubs'",
    ...paths.map((path, i) => `import * as module${i} from '${toSpecifier(path)}'`),
    ...paths.map((path, i) => `modules.set('${path}', module${i})`),
  ].join('\n')
}

const LAZY_MODULES = `import { createRequire } from 'node:module'
const require = createRequire(import.meta.url)
const getModule = (path) => require('./modules/' + path.replaceAll('/', '_'))
`

const EAGER_MODULES = `export const modules = new Map()
const getModule = (path) => modules.get(path)
`

const CREATE_STUB = `export function createStub(path, name) {
  let target
  const stub = (...args) => (target ??= getModule(path)[name])(...args)
  return Object.defineProperty(stub, 'name', { value: name })
}
`
