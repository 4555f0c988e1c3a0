/** `WebAssembly`, which libraries such as undici, bson and long compile as they load. It runs synchronously on the host. */
import { host } from './definition.ts'
import { withStandIns } from './unsupported.ts'

const SYNCHRONOUS = 'Module Instance Memory Table Global CompileError LinkError RuntimeError validate'.split(' ')

const engine = Reflect.get(host as object, 'WebAssembly')

export const webAssembly = withStandIns('WebAssembly', {
  ...Object.fromEntries(SYNCHRONOUS.map((name) => [name, engine[name]])),
  compile: async (bytes: Uint8Array) => new engine.Module(bytes),
  async instantiate(source: object, imports?: object) {
    if (source instanceof engine.Module) return new engine.Instance(source, imports)
    const module = new engine.Module(source)
    return { module, instance: new engine.Instance(module, imports) }
  },
})
