// SPDX-License-Identifier: Apache-2.0
// One node of OpenSearch. Each argument is a setting, NAME=VALUE. It prints a line once it is ready, and ends with its standard input.
import java.util.List;
import java.util.Map;
import org.opensearch.common.logging.LogConfigurator;
import org.opensearch.common.settings.Settings;
import org.opensearch.node.InternalSettingsPreparer;
import org.opensearch.node.Node;
import org.opensearch.transport.Netty4Plugin;

public class SearchNode extends Node {
  SearchNode(Settings settings) {
    super(InternalSettingsPreparer.prepareEnvironment(settings, Map.of(), null, () -> "test"), List.of(Netty4Plugin.class), true);
  }

  public static void main(String[] arguments) throws Exception {
    var settings = Settings.builder();
    for (var argument : arguments) settings.put(argument.split("=", 2)[0], argument.split("=", 2)[1]);
    var output = System.out;
    System.setOut(System.err);
    LogConfigurator.setNodeName("test");
    try {
      new SearchNode(settings.build()).start();
      output.println("ready");
      System.in.read();
    } catch (Throwable failure) {
      failure.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }
}
