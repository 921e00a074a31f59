#include <cli/campaign/engines.hpp>

#include <array>

#include <cli/report/failure.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

constexpr std::uint64_t shards_max = 1'000'000;
constexpr const char* shards_variable = "PARTITA_SHARDS";

struct engine {
    const char* name;
    const char* number;       ///< variable that holds the process index
    const char* count;        ///< variable that holds the count; null if none
    std::uint64_t first = 0;  ///< lowest index
};

constexpr engine slurm{"Slurm array", "SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_COUNT"};

/// Innermost first, because nested engines inherit the variables of outer ones.
constexpr std::array engines{
    engine{"Open MPI", "OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_SIZE"},
    engine{"MPICH", "PMI_RANK", "PMI_SIZE"},
    engine{"GNU parallel", "PARALLEL_SEQ", nullptr, 1},
    engine{"Bazel", "TEST_SHARD_INDEX", "TEST_TOTAL_SHARDS"},
    slurm,
    engine{"GitLab CI", "CI_NODE_INDEX", "CI_NODE_TOTAL", 1},
    engine{"AWS Batch", "AWS_BATCH_JOB_ARRAY_INDEX", "AWS_BATCH_JOB_ARRAY_SIZE"},
    engine{"Google Cloud Batch", "BATCH_TASK_INDEX", "BATCH_TASK_COUNT"},
    engine{"Kubernetes Indexed Job", "JOB_COMPLETION_INDEX", nullptr},
};

std::optional<std::uint64_t> number_variable(const environment_function& variable, const char* name,
                                             std::uint64_t minimum,
                                             std::uint64_t maximum = shards_max) {
    const auto value = name == nullptr ? std::nullopt : variable(name);
    if (!value) return std::nullopt;
    if (const auto number = parse_number(*value, minimum, maximum)) return number;
    throw failure(std::string(name) + "=" + *value + ": expected a number from " +
                  std::to_string(minimum) + " to " + std::to_string(maximum));
}

struct task_numbering {
    std::uint64_t first = 0;
    std::uint64_t step = 1;
};

/// An array with fewer tasks than PARTITA_SHARDS repeats some shards, numbered from 0.
task_numbering slurm_numbering(const environment_function& variable, std::uint64_t tasks,
                               std::uint64_t shards) {
    const std::uint64_t first =
        number_variable(variable, "SLURM_ARRAY_TASK_MIN", 0, UINT32_MAX).value_or(0);
    const std::uint64_t step = number_variable(variable, "SLURM_ARRAY_TASK_STEP", 1).value_or(1);
    const std::uint64_t last = number_variable(variable, "SLURM_ARRAY_TASK_MAX", first, UINT32_MAX)
                                   .value_or(first + (tasks - 1) * step);
    if (tasks == shards && (last - first) / step + 1 == tasks) return {first, step};
    if (tasks < shards && last < shards) return {};
    throw failure("Slurm array: " + counted(tasks, "task") + " numbered " + std::to_string(first) +
                  " to " + std::to_string(last) + " cannot run " + counted(shards, "shard") +
                  " once each: use a range without gaps, or --shard");
}

campaign_shard shard_in(const engine& launcher, const environment_function& variable) {
    const auto tasks = number_variable(variable, launcher.count, 1);
    const std::uint64_t count =
        number_variable(variable, shards_variable, 1).value_or(tasks.value_or(0));
    if (count == 0) {
        throw failure(std::string(launcher.name) + " provides the process index (" +
                      launcher.number + ") but not the count: set " + shards_variable);
    }
    task_numbering numbering{launcher.first};
    if (std::string_view(launcher.name) == slurm.name) {
        numbering = slurm_numbering(variable, tasks.value_or(count), count);
    } else if (tasks && *tasks < count) {
        throw failure(std::string(launcher.name) + " starts " + counted(*tasks, "task") + ", but " +
                      shards_variable + " is " + std::to_string(count) +
                      ": no task would run shard " + std::to_string(*tasks + 1));
    }
    const auto [first, step] = numbering;
    const std::uint64_t last = first + (count - 1) * step;
    const std::string text = *variable(launcher.number);
    const auto number = parse_number(text, first, last);
    if (!number || (*number - first) % step != 0) {
        throw failure(std::string(launcher.number) + "=" + text + ": expected a number from " +
                      std::to_string(first) + " to " + std::to_string(last) + " for " +
                      std::to_string(count) + " shards; " + shards_variable + " sets the count");
    }
    return {(*number - first) / step + 1, count};
}

}  // namespace

std::optional<engine_shard> shard_of_engine(const environment_function& variable) {
    const engine* innermost = nullptr;
    for (const engine& each : engines) {
        if (!variable(each.number)) continue;
        innermost = &each;
        // `srun` in an array task is an MPI job of one process, which divides nothing.
        if (each.count == nullptr || variable(each.count) != "1") break;
    }
    if (innermost == nullptr) return std::nullopt;
    return engine_shard{shard_in(*innermost, variable), innermost->name};
}

std::vector<std::string> engine_names() {
    std::vector<std::string> names;
    names.reserve(std::size(engines));
    for (const engine& each : engines)
        names.push_back(std::string(each.name) + " (" + each.number + ")");
    return names;
}

campaign_shard parse_shard(const std::string& flag, const std::string& text) {
    const std::size_t sign = std::min(text.find('/'), text.size());
    const auto number = parse_number<std::uint64_t>(text.substr(0, sign), 1, shards_max);
    const auto count = parse_number<std::uint64_t>(sign == text.size() ? "" : text.substr(sign + 1),
                                                   1, shards_max);
    if (!number || !count || *number > *count)
        throw failure(flag + " " + text + ": expected NUMBER/COUNT, such as 1/8 to 8/8");
    return {*number, *count};
}

}  // namespace partita::cli
