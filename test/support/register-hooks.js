import module from 'node:module'

/** Marks the copy of a module that the hooks' thread imports, which must not register itself again. */
const IN_HOOKS_THREAD = '?hooks'

/**
 * Registers the hooks that the module at `url` exports, for the calling thread. From Node.js 22.15 they run
 * synchronously in that thread, which halves the CPU time of loading the simulator. Before, they run in a thread of
 * their own, where `nextResolve` and `nextLoad` return promises, so each hook must work with both.
 */
export function registerHooks(url, hooks) {
  if (module.registerHooks) module.registerHooks(hooks)
  else if (!url.endsWith(IN_HOOKS_THREAD)) module.register(url + IN_HOOKS_THREAD)
}

/** Passes the result of the next hook to `callback`, and stays synchronous if that hook is. */
export function mapResult(result, callback) {
  if (result instanceof Promise) return result.then(callback)
  return callback(result)
}
