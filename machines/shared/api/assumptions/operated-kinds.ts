/** The well-known custom resources whose operators decide which pods run. The simulator imitates none of them. */
import type { ApiObject } from '#protocol/objects'

interface OperatedKind {
  readonly kind: string
  /** As `plural.group`. */
  readonly resource: string
  /** The operator of a `workload` creates its pods. That of a `scaler` sets the number of replicas or Jobs. */
  readonly role: 'workload' | 'scaler'
}

export const OPERATED_KINDS: readonly OperatedKind[] = [
  { kind: 'ScaledObject', resource: 'scaledobjects.keda.sh', role: 'scaler' },
  { kind: 'ScaledJob', resource: 'scaledjobs.keda.sh', role: 'scaler' },
  { kind: 'HTTPScaledObject', resource: 'httpscaledobjects.http.keda.sh', role: 'scaler' },
  { kind: 'Rollout', resource: 'rollouts.argoproj.io', role: 'workload' },
  { kind: 'Cluster', resource: 'clusters.postgresql.cnpg.io', role: 'workload' },
  { kind: 'postgresql', resource: 'postgresqls.acid.zalan.do', role: 'workload' },
  { kind: 'PostgresCluster', resource: 'postgresclusters.postgres-operator.crunchydata.com', role: 'workload' },
  { kind: 'InnoDBCluster', resource: 'innodbclusters.mysql.oracle.com', role: 'workload' },
  { kind: 'MariaDB', resource: 'mariadbs.k8s.mariadb.com', role: 'workload' },
  { kind: 'PerconaXtraDBCluster', resource: 'perconaxtradbclusters.pxc.percona.com', role: 'workload' },
  { kind: 'PerconaServerMongoDB', resource: 'perconaservermongodbs.psmdb.percona.com', role: 'workload' },
  { kind: 'RedisFailover', resource: 'redisfailovers.databases.spotahome.com', role: 'workload' },
  { kind: 'RabbitmqCluster', resource: 'rabbitmqclusters.rabbitmq.com', role: 'workload' },
  { kind: 'Kafka', resource: 'kafkas.kafka.strimzi.io', role: 'workload' },
  { kind: 'Elasticsearch', resource: 'elasticsearches.elasticsearch.k8s.elastic.co', role: 'workload' },
]

export const findOperatedKind = ({ kind, apiVersion }: ApiObject): OperatedKind | undefined =>
  OPERATED_KINDS.find((each) => each.kind === kind && each.resource.endsWith(`.${apiVersion.split('/')[0]}`))
