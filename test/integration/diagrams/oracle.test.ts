import { expect, test } from 'vitest'
import { enableHelm } from '#cli/helm/program'
import { createCluster } from '#runtime/cluster/create'
import { createTempDirectory } from '#test/support/cli'
import { isHelmInstalled, writeChartOf } from '#test/support/helm'
import { checkComponentStates } from '#test/support/picture-oracle/component-states'
import { findWrongPictures } from '#test/support/picture-oracle/rules'
import { STORIES } from '#test/support/picture-oracle/stories'
import type { Story } from '#test/support/picture-oracle/types'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { IS_SOAK } from '#test/support/soak'

enableHelm()
const charts = createTempDirectory()
const booted = createCluster({ nodes: 2, metricsServer: true })

/** CI has a story about an edit, about each way to run pods, and about two failures. The others are variations. */
const CI_STORIES = ['rollout', 'settings', 'stateful', 'jobs', 'oom', 'nodeLoss']

test.each(Object.entries(STORIES).filter(([name]) => IS_SOAK || CI_STORIES.includes(name)))(
  'every picture agrees with the story %s',
  async (_name, story) => {
    expect(await findWrongPictures(booted.fork(), story)).toEqual([])
  },
)

test('every picture agrees with a Helm release that has a hook', async (context) => {
  skipUnlessInstalled(context, 'helm', isHelmInstalled())
  const hook = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } },
    spec: { restartPolicy: 'Never', containers: [{ name: 'app', image: 'busybox', command: ['sleep', '2'] }] },
  }
  const writeChart = (colour: string) =>
    writeChartOf(charts, [hook, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web' }, data: { colour } }])
  const story: Story = (cluster) => {
    cluster.helm(`install web ${writeChart('red')}`)
    cluster.helm(`upgrade web ${writeChart('blue')}`)
  }
  expect(await findWrongPictures(booted.fork(), story)).toEqual([])
})

test('every picture agrees with the outages of a control plane', async () => {
  const story: Story = (cluster) => {
    const { faults } = cluster
    for (const inject of [
      () => faults.pause('kube-scheduler/cp-3'),
      () => faults.stop('etcd/cp-2'),
      () => faults.powerOff('cp-1'),
      () => faults.crash('kubelet/node-1'),
      () => faults.powerOn('cp-1'),
      () => faults.start('etcd/cp-2'),
      () => faults.partition('cp-3', '*'),
    ]) {
      cluster.run('1s')
      inject()
      cluster.run('8s')
    }
  }
  const cluster = createCluster({ nodes: 1, controlPlanes: 3, cloud: 'gcp' })
  expect(await findWrongPictures(cluster, story, [checkComponentStates])).toEqual([])
})
