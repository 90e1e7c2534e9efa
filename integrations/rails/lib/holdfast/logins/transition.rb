# frozen_string_literal: true

module Holdfast
  module Logins
    # Creates the transition records of one scope, in each of its tenants.
    class Transition
      def initialize(scope, model, lifetime)
        @scope = scope
        @records = scope.records
        @model = model
        @lifetime = lifetime
      end

      # Returns the number of records. `name` is that of a tenant whose users the application's function names.
      def run(name)
        if [nil, name].uniq.any? { |one| @records.transition_done?(name: one) }
          raise Error, 'The transition has already run, or the gem is already in use. Running it now would revive ' \
                       'ended logins, so let the remaining users log in again.'
        end

        counts = {}
        @scope.each_tenant { counts[@scope.tenant] ||= run_in(@scope.tenant) }
        # This marker comes last, because it bars all tenants.
        counts.values.sum.tap { |count| @records.finish_transition(name:) if count.positive? }
      end

      private

      # An interrupted run may have finished some tenants. The default shard may have no table of accounts.
      def run_in(tenant)
        return 0 if (tenant && @records.transition_done?(tenant:)) || @model.try(:table_exists?) == false

        accounts = @model.respond_to?(:find_each) ? @model.find_each : @model.all
        count = @records.create_transition(accounts.lazy.map { |one| @scope.id_of(one) }, @lifetime)
        @records.finish_transition(tenant:) if tenant && count.positive?
        count
      end
    end
  end
end
