# frozen_string_literal: true

module Holdfast
  module Logins
    # The guards of one request, and what passes between their scopes.
    class Guards
      # Controller tests keep their environment between requests, except for keys that begin like this.
      ENV_KEY = 'rack.request.holdfast_logins'

      # The error that has left the request without a user.
      attr_accessor :failure
      # The models whose password this request has verified.
      attr_reader :verified
      # The names of the scopes whose refused login was idle beyond the framework's timeout.
      attr_reader :timed_out

      def self.of(env) = env[ENV_KEY] ||= new(env)

      def initialize(env)
        @env = env
        @guards = {}
        @verified = Set.new.compare_by_identity
        @timed_out = []
        @ended_by_itself = []
      end

      # The guard has checked its scope's login.
      def [](name)
        scope = Logins.settings.scope(name)
        guard = @guards[scope.name] ||= Guard.new(ActionDispatch::Request.new(@env), scope, self)
        guard.tap(&:check_once)
      end

      def all = Logins.settings.scopes.map { |scope| self[scope.name] }
      def hide?(key) = @guards.values.any? { |guard| guard.hide?(key) }
      def inspect = "#<#{self.class}>"

      # The guards of all scopes with this scope's kind of user.
      def like(scope) = Logins.settings.scopes_like(scope).map { |one| self[one.name] }
      def devices(scope, user) = OwnDevices.new(like(scope), user)

      # A request that ends its own login may log in again, unless somebody else had already ended it.
      def before_end_all(scopes, user)
        @guards.values_at(*scopes.map(&:name)).compact.select(&:admitted).each do |guard|
          own = guard.scope.records.callers(guard.admitted).select { |_, id| id == user.id }
          @ended_by_itself.concat(own) if own.any? && guard.scope.records.check(guard.admitted)
        end
      end

      # These callers, except for those that the request has ended itself.
      def unended(callers) = callers - @ended_by_itself

      # The logins of other users in other scopes, by scope. A login without proof is their impersonation.
      def impersonators(guard, user)
        (all - [guard]).filter_map do |other|
          login = other.admitted
          next if login.nil? || (other.scope.kind == guard.scope.kind && login.user == user && !login.impersonation?)

          [other.scope.name, login]
        end.to_h
      end

      # Whether the login's records in other scopes exist. The block gets each guard and the login that is required
      # of it, and says whether its records exist.
      def met?(login)
        names = Logins.settings.scopes.map(&:name)
        login.claims.all?(&:complete?) &&
          login.required.all? { |name, other| names.include?(name) && yield(self[name], other) }
      end

      # Ends the records of an impersonation that is about to leave the named scope, and those that it requires in
      # others. It spares the ones that the browser can still present. A refusal deletes only that scope's cookies.
      def end_impersonation(leaving, login)
        return unless login&.impersonation?

        request = ActionDispatch::Request.new(@env)
        held = stored_logins(request.session, leaving, login)
        scopes = Logins.settings.scopes.index_by(&:name)
        lost = [*login.required.reverse, [leaving, login]].flat_map do |name, one|
          scope = scopes[name] or next []
          remembered = name != leaving && !one.across_scopes? && scope.remembered?(request)
          shared = held.filter_map { |other_name, other| other.shared_with(one) if other_name == name }
          # A transition record stays, because it stands for other logins too.
          scope.records.callers(one).drop([remembered || !one.claims.first.secret ? 1 : 0, *shared].max)
        end
        scopes[leaving].records.abandon(lost)
      end

      # Whether a scope's current login requires this login of that guard.
      def require?(guard, login)
        @guards.values.filter_map(&:current).flat_map(&:required).any? do |name, other|
          name == guard.scope.name && login.include?(other)
        end
      end

      # Whether this is an impersonation from another scope whose administrator is logged in there.
      def impersonator_stays?(login) = login.required.any? { |name, other| self[name].current&.include?(other) }

      # Follows what the application has done to the session, before Rails saves it.
      def settle
        guards = @guards.values
        return if guards.empty? || @env['rack.session.options']&.[](:skip)

        guards.each(&:follow_session)
        guards.each(&:drop_way_back)
        guards.each(&:end_suspended)
        guards.find(&:refused?)&.drop_empty_session
      end

      private

      # Pairs of a scope's name and a login that the session has, or that one of those requires, without the lost one.
      def stored_logins(session, leaving, lost)
        Logins.settings.scopes.select { |scope| scope.logged_in?(session) }.flat_map do |scope|
          login = scope.stored_login(session)
          scope.name == leaving && login.include?(lost) ? [] : [[scope.name, login], *login.required]
        end
      end
    end
  end
end
