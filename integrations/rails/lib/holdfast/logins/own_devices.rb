# frozen_string_literal: true

module Holdfast
  module Logins
    # The devices of a request's user, in all scopes that have this kind of user.
    class OwnDevices
      # The first guard is the one that the application has asked.
      def initialize(guards, user)
        @guards = guards
        @user = user
      end

      def list = records.devices(@user, alike, callers)

      # Returns false if the user has no such device.
      def end_one(id)
        count = refusing { records.end_device(@user, id.to_s, alike, callers) }
        logged_in.each { |guard| guard.leave if id.to_s == guard.scope.records.id_of(guard.current) }
        count.positive?
      end

      # Returns their number.
      def end_others(reason)
        return alike.sum { |one| one.end_all(@user, reason) } if logged_in.empty?

        renewed, renames = logged_in.map { |guard| guard.scope.records.renewal(guard.current) }.transpose
        count = refusing(renewed) { records.end_others(@user, alike, callers, renames, reason) }
        logged_in.zip(renewed) { |guard, login| guard.renew(login) }
        count
      end

      private

      def alike = @guards.map { |guard| guard.scope.records }
      def records = alike.first
      def callers = logged_in.flat_map { |guard| guard.callers(guard.current) }
      def logged_in = @guards.select { |guard| guard.current&.user == @user }

      # The request is logged out of all these scopes, although only one of their records may be gone.
      def refusing(renewed = [])
        yield
      rescue NotLoggedInError
        logged_in.zip(renewed) { |guard, login| guard.scope.records.discard(guard.current, login) } if logged_in.many?
        logged_in.each(&:refuse_running)
        raise
      end
    end
  end
end
