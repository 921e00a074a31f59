# frozen_string_literal: true

require "English"
require "json"
require "rbconfig"

# The plug-in of `partita test` for RSpec; see plugin.hpp.
module Partita
  LIST_FILE = ENV.delete("PARTITA_LIST")
  OBSERVES = ENV.delete("PARTITA_OBSERVE")
  OPTIONS = defined?(Bundler) ? ["-rbundler/setup"] : []
  ARGUMENTS = ARGV.dup.freeze
  COMMAND = [RbConfig.ruby, *OPTIONS, $PROGRAM_NAME, *ARGUMENTS].freeze
  OUTPUT = $stdout.dup.tap { |it| it.sync = true }

  class << self
    def print_line(line)
      OUTPUT.write("\npartita: #{line}\n")
    end

    # An example without a description gets one only when it runs, so its name has its id.
    def name_of(example)
      example.metadata[:partita_name] ||= begin
        file = example.metadata[:rerun_file_path].delete_prefix("./")
        title = example.metadata[:full_description].strip
        title += " [#{example.metadata[:scoped_id]}]" if example.metadata[:description].empty?
        "#{file}::#{title}".scrub.gsub(/[\x00-\x1f]/) { |it| it.dump[1..-2] }
      end
    end

    def examples
      RSpec.world.example_groups.flat_map(&:descendant_filtered_examples)
    end

    # SimpleCov checks its threshold in such a hook, and a part of the tests cannot reach that.
    # The hook that is added last runs first.
    def skip_exit_hooks
      at_exit do
        error = $ERROR_INFO
        next unless error.nil? || error.is_a?(SystemExit)

        [$stdout, $stderr].each(&:flush)
        exit!(error ? error.status : 0)
      end
    end

    def write_list
      tests = examples.map { |it| { name: name_of(it), title: it.full_description.strip } }
      config = RSpec.configuration
      is_random = config.ordering_registry.fetch(:global).is_a?(RSpec::Core::Ordering::Random)
      entry = { command: COMMAND, tests: tests, can_shuffle: 1,
                order: is_random ? config.seed % 0xFFFF_FFFF + 1 : 0 } # only to be compared
      File.write(LIST_FILE, "#{JSON.generate(entry)}\n", mode: "a")
      File.binwrite("#{LIST_FILE}.variables", File.binread("/proc/self/environ"))
      skip_exit_hooks
    end

    def apply_selection
      examples.each { |it| name_of(it) }
      text = OBSERVES ? "*\t0\t0" : File.read("/run/partita/test", encoding: "UTF-8")
      _, _, retries, *names = text.start_with?("*\t") ? text.split("\t") : ["*", "0", "0", text]
      ENV["RSPEC_RETRY_RETRY_COUNT"] = "1" if retries == "0" # of rspec-retry
      return if names.empty?

      skip_exit_hooks
      wanted = names.to_h { |it| [it, true] }
      RSpec.world.example_groups.flat_map(&:descendants).each do |group|
        group.filtered_examples.select! { |it| wanted.key?(name_of(it)) }
        group.instance_variable_set(:@descendant_filtered_examples, nil)
      end
    end
  end

  # The selection follows the hooks of the suite, so that all tests share those.
  module SuiteHooks
    def with_suite_hooks
      return Partita.write_list || true if LIST_FILE

      reporter.register_listener(Listener.new, *Listener.instance_methods(false))
      super do
        Partita.apply_selection
        yield
      end
    end
  end

  # Reports each example.
  class Listener
    { example_started: "begins", example_passed: "passed", example_pending: "skipped",
      example_failed: "failed" }.each do |method, event|
      define_method(method) { |it| Partita.print_line("#{event} #{Partita.name_of(it.example)}") }
    end
  end
end

RSpec::Core::Configuration.prepend(Partita::SuiteHooks)
RSpec.configure { |config| config.before { Partita.print_line("the body begins") } }
