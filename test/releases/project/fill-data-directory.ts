/** Stores a cluster with a ConfigMap, and a file on a volume, in the folder `data`. */
import { readFileSync } from 'node:fs'
import { startServer } from 'kube-orrery/node'

const { cluster, close } = await startServer({ dataDir: 'data', nodes: 1, speed: 'paused' })
cluster.kubectl('create configmap settings --from-literal=colour=blue')
cluster.apply(readFileSync('database.yaml', 'utf8'))
cluster.waitForReady()
cluster.exec('db-0', ['sh', '-c', 'mkdir /data/rows && echo first row > /data/rows/1'])
await close()
