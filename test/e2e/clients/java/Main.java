import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfigBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.LeaseLock;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import java.time.Duration;

/** The fabric8 program of ../programs.test.ts. */
public class Main implements ResourceEventHandler<ConfigMap> {
  void main() {
    // The client's threads would keep a failed program alive.
    Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      System.exit(1);
    });
    var client = new KubernetesClientBuilder().build();
    var configMaps = client.configMaps().inNamespace("default");
    configMaps.resource(new ConfigMapBuilder().withNewMetadata().withName("example").endMetadata().build()).create();
    var example = configMaps.withName("example");
    example.edit(current -> new ConfigMapBuilder(current).addToData("step", "patched").build());

    client.pods().inNamespace("default").withName("box").writingOutput(System.out).exec("hostname").exitCode().join();

    var informer = example.runnableInformer(0).addEventHandler(this);
    var election = new LeaderElectionConfigBuilder()
        .withName("example")
        .withLock(new LeaseLock("default", "example", "candidate"))
        .withLeaseDuration(Duration.ofMinutes(2))
        .withRenewDeadline(Duration.ofMinutes(1))
        .withRetryPeriod(Duration.ofSeconds(1))
        .withLeaderCallbacks(new LeaderCallbacks(informer::start, () -> System.exit(1), leader -> {}))
        .build();
    client.leaderElector().withConfig(election).build().run();
  }

  public void onAdd(ConfigMap configMap) {
    IO.println(configMap.getData().get("step"));
  }

  public void onUpdate(ConfigMap previous, ConfigMap configMap) {
    onAdd(configMap);
  }

  public void onDelete(ConfigMap configMap, boolean isFinalStateUnknown) {}
}
