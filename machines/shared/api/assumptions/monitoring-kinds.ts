/** The well-known custom resources that only configure monitoring. Their operators change nothing in an application. */

/** Kinds such as Prometheus and Alertmanager are left out, because their operators create pods and Services. */
const MONITORING_KINDS_BY_GROUP: ReadonlyMap<string, string> = new Map([
  ['monitoring.coreos.com', 'ServiceMonitor PodMonitor Probe ScrapeConfig PrometheusRule AlertmanagerConfig'],
  ['azmonitoring.coreos.com', 'ServiceMonitor PodMonitor'],
  [
    'monitoring.googleapis.com',
    'PodMonitoring ClusterPodMonitoring ClusterNodeMonitoring Rules ClusterRules GlobalRules',
  ],
  [
    'operator.victoriametrics.com',
    'VMServiceScrape VMPodScrape VMNodeScrape VMStaticScrape VMScrapeConfig VMProbe VMRule VMAlertmanagerConfig',
  ],
  [
    'grafana.integreatly.org',
    'GrafanaDashboard GrafanaDatasource GrafanaFolder GrafanaAlertRuleGroup GrafanaContactPoint GrafanaNotificationPolicy',
  ],
  ['integreatly.org', 'GrafanaDashboard GrafanaDataSource'],
  ['monitoring.grafana.com', 'PodLogs'],
  ['loki.grafana.com', 'AlertingRule RecordingRule'],
  ['datadoghq.com', 'DatadogMonitor DatadogDashboard DatadogSLO'],
  ['sloth.slok.dev', 'PrometheusServiceLevel'],
  ['pyrra.dev', 'ServiceLevelObjective'],
])

export const isMonitoringKind = (group: string, kind: string): boolean =>
  MONITORING_KINDS_BY_GROUP.get(group)?.split(' ').includes(kind) === true

/** Finds the most common group that has a monitoring kind of this name. */
export const findMonitoringGroup = (kind: string): string | undefined =>
  [...MONITORING_KINDS_BY_GROUP.keys()].find((group) => isMonitoringKind(group, kind))
