/** Sequences that each aim at one behaviour of Helm. The results are those of Helm 4.2.0 on kube-apiserver 1.34.3. */
import type { ConfigMap } from '#protocol/objects'

const AIMED_CHART = 'test/integration/helm/aimed-chart'

/** A step that sets values is an `upgrade --install`, which also gets the common values. */
const SEQUENCES: readonly (readonly [name: string, common: string, steps: readonly string[], expected: string])[] = [
  [
    'install',
    'hooks={pre-install,post-install,pre-upgrade}',
    ['v=one'],
    'extra=one main=one post-install=one pre-install=one',
  ],
  [
    'upgrade',
    'hooks={pre-install,pre-upgrade,post-upgrade}',
    ['v=one', 'v=two'],
    'extra=two main=two post-upgrade=two pre-install=one pre-upgrade=two',
  ],
  ['uninstall', 'keep=true', ['v=one', 'uninstall'], 'kept=one'],
  ['upgrade drops an object', 'x=1', ['v=one', 'v=two,extra=false'], 'main=two'],
  ['rollback drops an object', 'x=1', ['v=one,extra=false', 'v=two', 'rollback'], 'main=one'],
  [
    'rollback hooks',
    'hooks={pre-upgrade,pre-rollback}',
    ['v=one', 'v=two', 'rollback'],
    'extra=one main=one pre-rollback=one pre-upgrade=two',
  ],
  ['delete hooks', 'hooks={pre-delete,post-delete}', ['v=one', 'uninstall'], 'post-delete=one pre-delete=one'],
  [
    'reinstall beside a kept object',
    'keep=true,hooks={pre-install,pre-upgrade}',
    ['v=one', 'uninstall', 'v=two'],
    'extra=two kept=two main=two pre-install=two',
  ],
  ['test hook', 'hooks={test}', ['v=one', 'test'], 'extra=one main=one test=one'],
  [
    'wait holds back the post hook',
    'hooks={post-install}',
    ['v=one,stuck=true --wait --timeout=8s'],
    'extra=one main=one stuck=',
  ],
  ['atomic', 'x=1', ['v=one', 'v=two,stuck=true --atomic --timeout=8s'], 'extra=one main=one'],
  ['.Release.Revision', 'revision=true', ['v=one', 'v=two'], 'extra=two main=two revision=2'],
  ['lookup', 'lookup=true', ['v=one', 'v=two'], 'extra=two main=two password=one'],
]

function toArguments(common: string, step: string): string[] {
  if (!step.includes('=')) return [step, 'app']
  return ['upgrade', '-i', '--create-namespace', 'app', AIMED_CHART, '--set', common, '--set', ...step.split(' ')]
}

export const AIMED_SEQUENCES = SEQUENCES.map(([name, common, steps, expected], index) => {
  const namespace = `s${index}`
  return { name, namespace, commands: steps.map((step) => [...toArguments(common, step), '-n', namespace]), expected }
})

/** @param objects The ConfigMaps and Deployments of a sequence's namespace. */
export const summarize = (objects: readonly Pick<ConfigMap, 'metadata' | 'data'>[]): string =>
  objects
    .filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
    .map(({ metadata, data }) => `${metadata.name}=${data?.['v'] ?? ''}`)
    .sort()
    .join(' ')
