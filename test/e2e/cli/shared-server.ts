/** One paused cluster for the commands that are clients of `orrery serve`. Each case finds it in the same state. */
import { makeWebPod, SERVICE, SERVING, toYaml } from './fixtures.ts'
import { Workspace } from './workspace.ts'

const createContainer = (name: string, script: string) => ({ name, image: 'busybox', command: ['sh', '-c', script] })
const say = (name: string, text: string) => createContainer(name, `echo ${text}; sleep 9999`)

const APPLICATION = toYaml(
  SERVICE,
  makeWebPod('web', {
    nodeName: 'node-1',
    containers: [createContainer('main', 'echo early; sleep 40; echo late; sleep 9999'), say('sidecar', 'beside')],
  }),
  makeWebPod('other', { nodeName: 'node-2', containers: [say('main', 'elsewhere')] }, { namespace: 'kube-public' }),
)

class SharedServer {
  private workspace: Workspace | undefined

  /** Sets `$SERVED` to the kubeconfig. */
  readonly use = async ({ installed, variables }: Workspace): Promise<void> => {
    if (this.workspace === undefined) {
      this.workspace = new Workspace(installed, { 'app.yaml': APPLICATION })
      await this.start(this.workspace)
    }
    variables['SERVED'] = this.workspace.path('orrery.kubeconfig')
    const { control } = this.workspace.connect()
    await control('time', { speed: 'paused' })
    await control('snapshots/restore', { name: 'initial' })
  }

  async close(): Promise<void> {
    await this.workspace?.close()
  }

  private async start(workspace: Workspace): Promise<void> {
    const flags = '--port=0 --speed=paused --nodes=2 --no-system-pods --logging --apply=app.yaml'
    await workspace.start(`serve ${flags}`).waitForOutput(SERVING)
    const { advance, control } = workspace.connect()
    await advance(60_000)
    await control('snapshots/save', { name: 'initial' })
  }
}

export const sharedServer = new SharedServer()
