/** Connects Node's own `net`, `dns`, `http`, `http2` and `fetch` to the simulated network. */
import { installDns } from './dns.ts'
import { installTcp } from './tcp.ts'
import { installTls } from './tls.ts'
import { installFetchGuard } from './unknown-content.ts'

/** Must be called before anything loads `node:net`, which copies the class of its handles from the binding. */
export function installNetwork(): void {
  installTcp()
  installDns()
  installTls()
  installFetchGuard()
}
