/**
 * Two nightly CronJobs run through March 2026 in New York, where the clocks go from 02:00 to 03:00 on March 8.
 * As in Kubernetes, a schedule in the skipped hour does not run on that day, and nothing reports it.
 */
import { type CronJob, scenario } from 'kube-orrery'

const createCronJob = (name: string, schedule: string): CronJob => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name, namespace: 'default' },
  spec: {
    schedule,
    timeZone: 'America/New_York',
    jobTemplate: {
      spec: {
        template: {
          spec: { restartPolicy: 'Never', containers: [{ name, image: 'busybox', command: ['sleep', '5'] }] },
        },
      },
    },
  },
})

export const daylightSavingScenario = scenario(
  'a month of CronJobs across the start of daylight saving time',
  { nodes: 1, epoch: '2026-03-01T00:00:00-05:00' },
  ({ cluster, apply, run, always, assert }) => {
    // A CronJob keeps only its last three Jobs, so the scenario notes each one as it completes.
    const completed = new Map<string, string | undefined>()
    cluster.watch$('jobs').subscribe(({ object: { metadata, status } }) => {
      if (status?.succeeded === 1) completed.set(metadata.name, metadata.creationTimestamp)
    })
    const listStartTimes = (cronJob: string) =>
      [...completed].filter(([name]) => name.startsWith(cronJob)).map(([, time]) => time)

    apply([createCronJob('backup', '30 2 * * *'), createCronJob('report', '0 4 * * *')])
    always('no report starts during a backup', (c) => c.cronJob('backup').active + c.cronJob('report').active <= 1)
    run('30d')

    // 04:00 in New York is an hour earlier in UTC from March 8 on.
    const reports = listStartTimes('report')
    assert.equal(reports.length, 30)
    assert.deepEqual(reports.slice(6, 8), ['2026-03-07T09:00:00Z', '2026-03-08T08:00:00Z'])

    // There is no 02:30 on March 8.
    const backups = listStartTimes('backup')
    assert.equal(backups.length, 29)
    assert.deepEqual(backups.slice(6, 8), ['2026-03-07T07:30:00Z', '2026-03-09T06:30:00Z'])
  },
)
