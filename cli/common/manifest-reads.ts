/** A test may read a manifest itself, and pass the text to `apply`. Node.js has no hook for that. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { fileURLToPath } from 'node:url'

/** Calls `onPath` before any code reads a YAML file with `readFileSync` or `readFile`. Returns a function that ends that. */
export function observeManifestReads(onPath: (path: string) => void): () => void {
  const observe = (module: object, name: string): (() => void) => {
    const read = Reflect.get(module, name)
    Reflect.set(module, name, (file: unknown, ...rest: unknown[]) => {
      const path = file instanceof URL ? fileURLToPath(file) : file
      if (typeof path === 'string' && /\.ya?ml$/.test(path)) onPath(path)
      return read(file, ...rest)
    })
    return () => Reflect.set(module, name, read)
  }
  const restorers = [observe(fs, 'readFileSync'), observe(fs.promises, 'readFile')]
  syncBuiltinESMExports()
  return () => {
    for (const restore of restorers) restore()
    syncBuiltinESMExports()
  }
}
